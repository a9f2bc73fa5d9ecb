// Decides when a linked folder pauses for the user's choice. A restored backup and a deliberate change, such as a
// checkout of an old commit, leave the same files, so neither is ever assumed.
import type { FolderParts } from './reader.ts'
import type { Survey } from './survey.ts'

/** A linked folder pauses if this many files, and more than half of them, disappear at once. */
const graphFolderDeletionsMax = 10
/** A linked folder pauses if this many files return to earlier contents at once, counting those that disappear with them. */
const graphFolderReversalsMax = 5

/** What keeping a paused folder as it is would do on all devices. */
export interface PendingChange {
  readonly file: string
  /** `revert` is a return to content that the file had before. */
  readonly change: 'add' | 'edit' | 'rename' | 'revert' | 'delete'
}

export interface MassChange {
  readonly cause: string
  /** False if files have only disappeared. The other changes are then ordinary edits, whatever the user chooses. */
  readonly mayBeBackup: boolean
  readonly changes: readonly PendingChange[]
}

export function findMassChange(
  parts: FolderParts,
  survey: Survey,
  { isReplaced, isEmpty }: { isReplaced: boolean; isEmpty: boolean },
): MassChange | undefined {
  const changes = changesOf(parts, survey)
  const total = parts.synced.byFile.size
  const lost = changes.filter(({ change }) => change === 'delete').length
  const reverted = survey.reverted.size
  if (isReplaced && !isEmpty && changes.some(({ change }) => change !== 'add'))
    return { cause: 'it was replaced by a folder with other contents', mayBeBackup: true, changes }
  // Without a reverted file, a new status change time is more likely from chmod than from a copy.
  const overwritten = reverted + survey.rewritten.size + (reverted > 0 ? survey.touched.size : 0)
  const isMostlyOverwritten = overwritten > Math.max(1, total / 2)
  // rsync writes only the files that differ, so restoring a whole backup may change very few.
  const isFromBackup = survey.backdated.size > 0 && reverted + lost > 1
  if (reverted > 0 && (reverted + lost >= graphFolderReversalsMax || isMostlyOverwritten || isFromBackup)) {
    const cause = `${reverted} of its files ${reverted === 1 ? 'has' : 'have'} returned to earlier contents`
    return { cause, mayBeBackup: true, changes }
  }
  const isMassDeletion = (lost === total && lost > 1) || (lost >= graphFolderDeletionsMax && lost > total / 2)
  if (isMassDeletion || (lost > 0 && (isEmpty || isMostlyOverwritten)))
    return { cause: `${lost} of its ${total} files have disappeared`, mayBeBackup: false, changes }
  return undefined
}

function changesOf({ graph }: FolderParts, { added, previous, gone, reverted }: Survey): PendingChange[] {
  const changes: PendingChange[] = []
  for (const found of [...previous.keys(), ...added]) {
    const [{ file, hash }, old] = [found, previous.get(found)]
    if (reverted.has(found)) changes.push({ file, change: 'revert' })
    else if (old === undefined) changes.push({ file, change: 'add' })
    else if (old.hash !== hash) changes.push({ file, change: 'edit' })
    else if (old.file !== file) changes.push({ file, change: 'rename' })
  }
  for (const { file, document } of gone)
    if (graph.index.documents.get(document)?.live === 1) changes.push({ file, change: 'delete' })
  return changes.toSorted((a, b) => (a.file < b.file ? -1 : 1))
}
