// Validates a captured subtree received from another node.
import * as v from 'valibot'
import { Fault } from '../../../runtime/fault.ts'
import { isPath } from '../../../runtime/path.ts'
import { isCount } from '../../../runtime/predicates.ts'
import { isCarriedAsk } from './carried-asks.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'

const [text, flag, count] = [v.string(), v.boolean(), v.custom<number>(isCount)]
const time = v.optional(v.number())
const anyList = v.custom(Array.isArray)
const anyObject = v.custom((value) => typeof value === 'object' && value !== null)
const tallies = v.array(v.tuple([text, count]))
const fault = v.optional(v.object({ code: text, message: text, hint: text }))
const exit = v.object({ cause: text, fault })
const origin = v.variant('kind', [
  v.object({ kind: v.literal('tick'), key: text }),
  v.object({ kind: v.literal('ask'), data: v.custom(isCarriedAsk) }),
  v.object({ kind: v.literal('unwanted') }),
])
const mail = v.array(v.object({ name: text, from: v.optional(text), origin: v.optional(origin) }))
const signal = v.variant('type', [
  v.object({ type: v.literal('restart') }),
  v.object({ type: v.literal('down'), path: text, exit }),
])

/** States, arguments and payloads are unconstrained. */
const cell = v.object({
  parent: v.number(),
  key: v.union([text, count]),
  definition: text,
  version: count,
  args: anyList,
  spec: anyObject,
  behaviour: text,
  isAlive: flag,
  isDown: flag,
  isClosed: flag,
  isSuspended: flag,
  durable: v.optional(anyObject),
  handled: anyList,
  counts: v.object({
    accepted: count,
    handled: count,
    restarts: count,
    faults: count,
    goodBelow: count,
    failedBelow: count,
    dead: tallies,
    refused: tallies,
  }),
  mailbox: mail,
  stash: mail,
  failing: v.optional(v.object({ isStashed: flag, index: count, tries: count })),
  timers: v.array(v.object({ key: text, name: text, periodMs: time, remainingMs: time })),
  signals: v.array(signal),
  watches: v.array(v.pipe(text, v.check(isPath))),
  isWatched: flag,
  lastFault: fault,
  exit: v.optional(exit),
  startsInMs: time,
  startsAlone: flag,
})
const capture = v.object({ path: text, cells: v.array(cell), shared: v.optional(v.array(v.array(count))) })

/** @param path the root path in the reservation @throws {Fault} `frame-malformed` */
export function validateCapture(value: unknown, path: string): Captured {
  const { issues, output } = v.safeParse(capture, value, { abortEarly: true })
  if (issues !== undefined) throw malformed(path, `"${v.getDotPath(issues[0]) ?? 'the capture'}" is invalid`)
  if (output.path !== path || output.cells[0]?.key !== path)
    throw malformed(path, 'the root does not match the reservation')
  // Parents precede their children, and the root has no parent.
  const orphan = output.cells.findIndex(({ parent }, index) =>
    index === 0 ? parent !== -1 : !isCount(parent) || parent >= index,
  )
  if (orphan >= 0) throw malformed(path, `"cells.${orphan}.parent" is invalid`)
  return value as Captured
}

function malformed(path: string, what: string): Fault {
  return new Fault('frame-malformed', `Cannot restore "${path}": ${what}`, {
    hint: 'Run the same version on all nodes of the cluster.',
  })
}
