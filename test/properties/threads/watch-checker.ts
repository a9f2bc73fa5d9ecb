// Checks that cross-thread watches fire once, with a valid cause, and never because of a move.
import type { HistoryEvent } from '../../../scenarios/testing/history/history.ts'
import type { Recorder } from './recorder.ts'

type Watched = HistoryEvent & { readonly type: 'watched' }

/** Terminations that went unreported because their thread was lost. */
export interface Losses {
  mayBeLost(path: string): boolean
}

/** Watch violations at the end of a run. */
export function watchViolations(stage: Recorder, losses: Losses): string[] {
  const { history } = stage
  const violations: string[] = []
  const watches = history.flatMap((event, index) => (event.type === 'watched' ? [{ event, index }] : []))
  for (const { event, index } of watches) {
    const downs = history.flatMap((one, at) =>
      one.type === 'down' && one.watch === event.watch ? [{ one, at }] : [],
    )
    const [down, second] = downs
    if (second !== undefined) violations.push(`${nameOf(event)} heard twice`)
    if (down === undefined) {
      if (isOpen(stage, event) && stage.living(event.target).length === 0)
        violations.push(`${nameOf(event)} heard nothing, and nobody lives there`)
      continue
    }
    const between = { from: index, to: down.at }
    if (!isJustified(history, event, { cause: down.one.cause, ...between }, losses))
      violations.push(`${nameOf(event)} heard ${down.one.cause}, which was not so`)
    if (history.some((one, at) => one.type === 'unwatched' && one.watch === event.watch && at < down.at))
      violations.push(`${nameOf(event)} heard after it had stopped watching`)
  }
  return violations
}

function nameOf({ watch, watcher, target }: Watched): string {
  return `watch ${watch} of "${target}" by "${watcher}"`
}

/** Whether the watcher is alive and has not cancelled the watch. */
function isOpen(stage: Recorder, { watch, watcher, target }: Watched): boolean {
  if (watcher.startsWith('outside')) return true
  return stage.living(watcher).some(([, { state }]) => {
    const { watching } = Object(state) as { readonly watching?: ReadonlyMap<string, number> }
    return watching?.get(target) === watch
  })
}

/** Whether a termination with that cause can explain the notification. */
function isJustified(
  history: readonly HistoryEvent[],
  { target }: Watched,
  { cause, from, to }: { readonly cause: string; readonly from: number; readonly to: number },
  losses: Losses,
): boolean {
  if (cause === 'node-lost') return losses.mayBeLost(target)
  let isAlive = false
  // The watcher's thread may cache an old exit while another thread caches a later one for the same name.
  const before = new Set<string>(['never-existed'])
  for (const [index, event] of history.entries()) {
    if (index > to) break
    const isAbout = (event.type === 'spawned' || event.type === 'ended') && event.path === target
    if (index === from && !isAlive && before.has(cause)) return true
    if (!isAbout) continue
    if (event.type === 'ended' && index > from && event.cause === cause) return true
    isAlive = event.type === 'spawned'
    if (event.type === 'ended') before.add(event.cause)
    if (!isAlive && index > from && cause === 'never-existed') return true
  }
  if (!losses.mayBeLost(target)) return false
  // Thread loss emits no exit event: the cached exit may be an older one, or one that blames the actor for the loss.
  const isOld = history.some(
    (event) => event.type === 'ended' && event.path === target && event.cause === cause,
  )
  return isOld || cause === 'never-existed' || cause === 'failed'
}
