// Adds the durable timers and reliable messages of an app's actors to the timeline, as their records are written.
import { queueLimits } from '../../../node/features/patterns/queue.ts'
import { unwrapped } from '../../../runtime/protocol/call-message.ts'
import { isWorkflow } from '../../testing/app/node-work.ts'
import { brief, note } from './timeline.ts'
import type { Node } from '../../../node/node.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Arena } from '../workloads/story.ts'

interface Noted {
  readonly dueMs: Map<string, number | undefined>
  readonly texts: Set<string>
}

/** By incarnation. An actor's delivery state changes only with a commit, and several records can precede that. */
const notedOf = new WeakMap<object, Noted>()

export function noteStoredWork(arena: Arena, { runtime }: Node, { id, kind, body }: Append): void {
  const cell = runtime.cellAt(id)
  if (kind === 'snapshot' || kind === 'end' || cell === undefined) return
  if (isWorkflow(cell.definition) || queueLimits.has(cell.definition)) return
  const { clock, durability } = runtime.host
  const before = cell.extrasIfAny?.durable?.deliveryState
  const { timers = [], sent = [], handled = [] } = durability?.codec.decode(new Uint8Array(body)) ?? {}
  const noted: Noted = notedOf.get(cell.self ?? cell) ?? { dueMs: new Map(), texts: new Set() }
  notedOf.set(cell.self ?? cell, noted)
  const noteOnce = (text: string): void => {
    if (!noted.texts.has(text)) note(arena, text)
    noted.texts.add(text)
  }
  // A record with the whole state repeats everything that is outstanding, so only the differences are shown.
  for (const [from, , number] of handled)
    if (before?.handled.get(from)?.upTo !== number)
      noteOnce(`${id} handles reliable message ${number} of ${from}`)
  const after = new Map(
    timers.map((timer) => [timer.key, timer.name === undefined ? undefined : timer.dueMs]),
  )
  const replaced = kind === 'whole' ? [...(before?.timers.keys() ?? []), ...noted.dueMs.keys()] : []
  for (const key of new Set([...after.keys(), ...replaced])) {
    const oldMs = noted.dueMs.has(key) ? noted.dueMs.get(key) : before?.timers.get(key)?.dueMs
    const newMs = after.get(key)
    noted.dueMs.set(key, newMs)
    if (oldMs === newMs || key.startsWith('$')) continue
    if (oldMs !== undefined)
      note(arena, `${id} ${oldMs <= clock.wall() ? 'handles' : 'cancels'} timer "${key}"`)
    if (newMs !== undefined) note(arena, `${id} sets timer "${key}" for ${new Date(newMs).toISOString()}`)
  }
  for (const { to, number, ...message } of sent) {
    if (number <= (before?.lastNumberFor(to) ?? 0)) continue
    const { name, payload } = unwrapped(message)
    noteOnce(`${id} sends reliable message ${number} to ${to}: ${name}(${brief(payload)})`)
  }
}
