// Checks that a subtree can move before it is paused.
import { Fault } from './fault.ts'
import { subtree } from './quiesce.ts'
import { ticksOf } from './tick.ts'
import type { Cell, Host } from './cell.ts'
import type { Envelope } from './envelope.ts'

/** Nesting depth of a payload inside a capture; it counts towards the codec's limit. */
const levelsAround = 5

/** @returns `move-refused` for `moves: false`, `state-unmovable` for unserializable data, or undefined if movable */
export function captureFlaw(root: Cell): Fault | undefined {
  return pinFlaw(root) ?? dataFlaw(root)
}

/** Checks for a definition with `moves: false`. */
export function pinFlaw(root: Cell): Fault | undefined {
  const pinned = subtree(root).find((cell) => cell.definition.spec.moves === false)
  return pinned === undefined ? undefined : pinnedFault(root, pinned)
}

/** Checks that all data is serializable. Visits every value, which is expensive for large states. */
export function dataFlaw(root: Cell): Fault | undefined {
  for (const cell of subtree(root)) {
    const flaw = cellFlaw(cell)
    if (flaw !== undefined) return unmovableFault(root, cell, flaw)
  }
  return undefined
}

interface Flaw {
  readonly path: string
  readonly what: string
}

function cellFlaw(cell: Cell): Flaw | undefined {
  const { host } = cell
  const flaw =
    flawAt(host, '$.state', cell.state) ??
    (cell.args.length === 0 ? undefined : flawAt(host, '$.args', cell.args))
  if (flaw !== undefined) return flaw
  for (const tick of ticksOf(cell)) {
    const { key, payload } = tick.capture(0)
    const found = flawAt(host, `$.timers[${JSON.stringify(key)}].payload`, payload)
    if (found !== undefined) return found
  }
  return (
    mailFlaw(host, '$.mailbox', cell.mailbox.peek(cell.mailbox.count)) ??
    mailFlaw(host, '$.stash', cell.rareIfAny?.stash ?? [])
  )
}

function mailFlaw(host: Host, at: string, mail: readonly Envelope[]): Flaw | undefined {
  for (const [index, envelope] of mail.entries()) {
    const flaw = flawAt(host, `${at}[${index}].payload`, envelope.payload)
    if (flaw !== undefined) return flaw
  }
  return undefined
}

/** Validates a value at the depth it will have in the capture. */
function flawAt(host: Host, at: string, value: unknown): Flaw | undefined {
  if (typeof value === 'number' || typeof value === 'boolean' || value === undefined) return undefined
  let wrapped = value
  for (let level = 0; level < levelsAround; level++) wrapped = [wrapped]
  const flaw = host.flawOf(wrapped)
  return flaw === undefined
    ? undefined
    : { path: at + flaw.path.slice(1 + '[0]'.length * levelsAround), what: flaw.what }
}

function pinnedFault(root: Cell, cell: Cell): Fault {
  const who = cell === root ? 'it' : `"${cell.path}" below it`
  return new Fault(
    'move-refused',
    `Cannot move "${root.path}": ${who} is a "${cell.definition.name}", which does not move`,
    {
      hint: 'Remove moves: false from the definition to allow moves.',
      details: { path: cell.path, definition: cell.definition.name },
    },
  )
}

function unmovableFault(root: Cell, cell: Cell, { path, what }: Flaw): Fault {
  return new Fault('state-unmovable', `Cannot move "${root.path}": ${path} of "${cell.path}" is ${what}`, {
    hint: 'Keep only plain data, Map, Set, Date, bytes and refs in the state; recreate other values on demand.',
    details: { path: cell.path, property: path },
  })
}
