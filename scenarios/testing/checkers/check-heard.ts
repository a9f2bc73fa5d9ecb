// C-WATCH without a global event order: at most one `down` per watch, and exactly one if the target terminated and the
// watcher's node survived.
import { isWhole } from './history.ts'
import { broken, kept, missing } from './verdict.ts'
import type { History, Id, Watched } from './history.ts'
import type { Verdict } from './verdict.ts'

/**
 * Guarantee S2. @param isGone whether a watcher's node has died @param history `ended` marks a path as permanently
 * vacant
 */
export function checkHeard(history: History, isGone: (watcher: string) => boolean): Verdict {
  const watches = new Map<Id, Watched>()
  const heard = new Set<Id>()
  const ended = new Set<string>()
  for (const event of history) {
    if (event.type === 'watched') watches.set(event.watch, event)
    if (event.type === 'ended') ended.add(event.path)
    if (event.type !== 'down') continue
    const watch = watches.get(event.watch)
    if (watch === undefined) return broken(`watch ${event.watch} brought a down, but was never begun`)
    if (heard.has(event.watch)) return broken(`"${watch.watcher}" heard twice that "${watch.target}" ended`)
    heard.add(event.watch)
  }
  const deaf = [...watches.values()].find(
    ({ watch, watcher, target }) => !heard.has(watch) && ended.has(target) && !isGone(watcher),
  )
  if (deaf !== undefined)
    return missing(isWhole(history), `"${deaf.watcher}" has not heard that "${deaf.target}" ended`)
  return kept(heard.size, 'downs')
}
