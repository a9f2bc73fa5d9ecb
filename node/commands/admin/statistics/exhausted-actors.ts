// Collects the actors of a thread whose supervisor has stopped restarting them.
import type { Exit } from '../../../../runtime/protocol/exit.ts'
import type { Cell, Host } from '../../../../runtime/cell/cell.ts'
import type { ExhaustedActor } from './statistics.ts'
import type { LifecycleEvent } from '../../../../runtime/cell/diagnostics/event-log.ts'

/** Actors of one definition with an exhausted restart budget that a thread reports in one reading. */
const exhaustedActorsMax = 100

const collected = new WeakMap<Host, ExhaustedActor[]>()

/** Those since the previous call. The first call reads the event log and starts to follow it. */
export function takeExhausted(host: Host): ExhaustedActor[] {
  const known = collected.get(host)
  if (known !== undefined) return known.splice(0)
  const actors: ExhaustedActor[] = []
  const collect = ({ kind, subject, detail }: LifecycleEvent): void => {
    if (kind !== 'stopped' && kind !== 'killed') return
    const { fault } = Object(detail) as Exit
    if (fault?.code !== 'restarts-exhausted') return
    const definition = (subject as Partial<Cell>).definition?.name
    if (actors.filter((actor) => actor.definition === definition).length < exhaustedActorsMax)
      actors.push({ path: subject.path, definition, reason: fault.message.slice(0, 300) })
  }
  for (const event of host.events.recent()) collect(event)
  if (host.events.follow(collect)) collected.set(host, actors)
  return actors.splice(0)
}
