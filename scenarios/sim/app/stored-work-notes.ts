// Adds the durable timers and reliable messages of an app's actors to the timeline, as their records are written.
import { queueLimits } from '../../../node/features/patterns/queue.ts'
import { isWorkflow } from '../../testing/app/node-work.ts'
import { brief, note } from './timeline.ts'
import type { Node } from '../../../node/node.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Arena } from '../workloads/story.ts'

export function noteStoredWork(arena: Arena, { runtime }: Node, { id, kind, body }: Append): void {
  const cell = runtime.cellAt(id)
  if (kind === 'snapshot' || kind === 'end' || cell === undefined) return
  if (isWorkflow(cell.definition) || queueLimits.has(cell.definition)) return
  const { clock, durability } = runtime.host
  const before = cell.extrasIfAny?.durable?.deliveryState
  const { timers = [], sent = [], handled = [] } = durability?.codec.decode(new Uint8Array(body)) ?? {}
  // A record with the whole state repeats everything that is outstanding, so only the differences are shown.
  for (const [from, , number] of handled)
    if (before?.handled.get(from)?.upTo !== number)
      note(arena, `${id} handles reliable message ${number} of ${from}`)
  const after = new Map(
    timers.map((timer) => [timer.key, timer.name === undefined ? undefined : timer.dueMs]),
  )
  const replaced = kind === 'whole' ? (before?.timers.keys() ?? []) : []
  for (const key of new Set([...after.keys(), ...replaced])) {
    const [oldMs, newMs] = [before?.timers.get(key)?.dueMs, after.get(key)]
    if (oldMs === newMs || key.startsWith('$')) continue
    if (oldMs !== undefined)
      note(arena, `${id} ${oldMs <= clock.wall() ? 'handles' : 'cancels'} timer "${key}"`)
    if (newMs !== undefined) note(arena, `${id} sets timer "${key}" for ${new Date(newMs).toISOString()}`)
  }
  for (const { to, number, name, payload } of sent)
    if (number > (before?.lastNumberFor(to) ?? 0))
      note(arena, `${id} sends reliable message ${number} to ${to}: ${name}(${brief(payload)})`)
}
