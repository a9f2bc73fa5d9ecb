// C-WATCH without a global event order: at most one `down` per watch, and exactly one if the target terminated and the
// watcher's node survived.
import { isComplete } from '../history/history.ts'
import { broken, kept, missing } from './verdict.ts'
import type { History, Id, Watched } from '../history/history.ts'
import type { Verdict } from './verdict.ts'

/**
 * Guarantee S2. @param isGone whether a watcher's node has died @param history `ended` marks a path as permanently
 * vacant
 */
export function checkDownDelivery(history: History, isGone: (watcher: string) => boolean): Verdict {
  const watches = new Map<Id, Watched>()
  const notified = new Set<Id>()
  const ended = new Set<string>()
  for (const event of history) {
    if (event.type === 'watched') watches.set(event.watch, event)
    if (event.type === 'ended') ended.add(event.path)
    if (event.type !== 'down') continue
    const watch = watches.get(event.watch)
    if (watch === undefined) return broken(`watch ${event.watch} brought a down, but was never begun`)
    if (notified.has(event.watch))
      return broken(`"${watch.watcher}" heard twice that "${watch.target}" ended`)
    notified.add(event.watch)
  }
  const missed = [...watches.values()].find(
    ({ watch, watcher, target }) => !notified.has(watch) && ended.has(target) && !isGone(watcher),
  )
  if (missed !== undefined)
    return missing(isComplete(history), `"${missed.watcher}" has not heard that "${missed.target}" ended`)
  return kept(notified.size, 'downs')
}
