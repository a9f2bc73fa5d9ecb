// Groups a note's versions into sittings, because the editor saves every few seconds.
import type { Revision } from '../model.ts'

/** A longer pause starts a new sitting. */
const sittingPauseMs = 10 * 60_000

/** The last version of a sitting, with its first version and the number of its versions. */
export type Sitting<R> = R & { first: number; edits: number }

/** Takes and returns the newest first. The oldest version stays apart, as the state that the first sitting changed. */
export function sittingsOf<R extends Revision>(revisions: readonly R[]): Sitting<R>[] {
  const sittings: Sitting<R>[] = []
  for (const [index, revision] of revisions.entries()) {
    const { version, author, device, atMs } = revision
    const [next, sitting] = [revisions[index - 1], sittings.at(-1)]
    const continues =
      next?.author === author && next.device === device && Math.abs(next.atMs - atMs) <= sittingPauseMs
    if (sitting !== undefined && continues && index < revisions.length - 1) {
      sitting.first = version
      sitting.edits++
    } else sittings.push({ ...revision, first: version, edits: 1 })
  }
  return sittings
}
