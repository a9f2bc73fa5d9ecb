// Warns of a mistake in an app's code, once for each definition in a thread.
import type { Cell, Host } from '../cell.ts'

const warned = new WeakMap<Host, Set<string>>()

/** @param message must not vary with the data, since it identifies the warning */
export function warnOnce(cell: Cell, message: string): void {
  const known = warned.get(cell.host) ?? new Set<string>()
  const key = `${cell.definition.name} ${message}`
  if (known.has(key)) return
  warned.set(cell.host, known.add(key))
  cell.host.events.log('warn', cell, message)
}
