// Checks that a subtree can move before it is paused.
import { Fault } from '../faults/fault.ts'
import { subtree } from './quiesce.ts'
import { timersOf } from '../handlers/actor-timer.ts'
import type { Cell, Host } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Nesting depth of a payload inside a capture; it counts towards the codec's limit. */
const levelsAround = 5

/** @returns `move-refused` for `moves: false`, `state-unmovable` for unserializable data, or undefined if movable */
export function findCaptureFault(root: Cell): Fault | undefined {
  return findPinnedFault(root) ?? findUnmovableFault(root)
}

/** Checks for a definition with `moves: false`. */
export function findPinnedFault(root: Cell): Fault | undefined {
  const pinned = subtree(root).find((cell) => cell.definition.spec.moves === false)
  return pinned === undefined ? undefined : pinnedFault(root, pinned)
}

/** Checks that all data is serializable. Visits every value, which is expensive for large states. */
export function findUnmovableFault(root: Cell): Fault | undefined {
  for (const cell of subtree(root)) {
    const problem = checkCell(cell)
    if (problem !== undefined) return unmovableFault(root, cell, problem)
  }
  return undefined
}

interface Problem {
  readonly path: string
  readonly what: string
}

function checkCell(cell: Cell): Problem | undefined {
  const { host } = cell
  const problem =
    checkValue(host, '$.state', cell.definition.childList ?? cell.state) ??
    (cell.args.length === 0 ? undefined : checkValue(host, '$.args', cell.args))
  if (problem !== undefined) return problem
  for (const tick of timersOf(cell)) {
    const { key, payload } = tick.capture(0)
    const found = checkValue(host, `$.timers[${JSON.stringify(key)}].payload`, payload)
    if (found !== undefined) return found
  }
  return (
    checkMessages(host, '$.mailbox', cell.mailbox.peek(cell.mailbox.count)) ??
    checkMessages(host, '$.stash', cell.extrasIfAny?.stash ?? [])
  )
}

function checkMessages(host: Host, at: string, mail: readonly Envelope[]): Problem | undefined {
  for (const [index, envelope] of mail.entries()) {
    const problem = checkValue(host, `${at}[${index}].payload`, envelope.payload)
    if (problem !== undefined) return problem
  }
  return undefined
}

/** Validates a value at the depth it will have in the capture. */
function checkValue(host: Host, at: string, value: unknown): Problem | undefined {
  if (typeof value === 'number' || typeof value === 'boolean' || value === undefined) return undefined
  let wrapped = value
  for (let level = 0; level < levelsAround; level++) wrapped = [wrapped]
  const problem = host.findPayloadProblem(wrapped)
  return problem === undefined
    ? undefined
    : { path: at + problem.path.slice(1 + '[0]'.length * levelsAround), what: problem.what }
}

function pinnedFault(root: Cell, cell: Cell): Fault {
  const who = cell === root ? 'it' : `"${cell.path}" below it`
  return new Fault(
    'move-refused',
    `Cannot move "${root.path}": ${who} is a "${cell.definition.name}", which does not move`,
    {
      hint: 'If the definition is your own, remove moves: false from it to allow moves.',
      details: { path: cell.path, definition: cell.definition.name },
    },
  )
}

function unmovableFault(root: Cell, cell: Cell, { path, what }: Problem): Fault {
  return new Fault('state-unmovable', `Cannot move "${root.path}": ${path} of "${cell.path}" is ${what}`, {
    hint: 'Keep only plain data, Map, Set, Date, bytes and refs in the state; recreate other values on demand.',
    details: { path: cell.path, property: path },
  })
}
