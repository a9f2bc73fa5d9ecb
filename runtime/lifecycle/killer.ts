// Remembers which operator has killed an actor, until its supervisor reports the halt.
import type { Cell } from '../cell/cell.ts'

const killers = new WeakMap<Cell, string>()

export function noteKiller(cell: Cell, operator: string): void {
  killers.set(cell, operator)
}

export function takeKiller(cell: Cell): string | undefined {
  const killer = killers.get(cell)
  killers.delete(cell)
  return killer
}
