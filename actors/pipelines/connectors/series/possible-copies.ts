// Warns of new files that may repeat rows of an earlier run, where their contents do not settle the question.
import { fileList, isNamedAsCopy, relativesOf } from '../../definition/file-names.ts'
import type { Workspace } from '../../data/workspace.ts'

interface EarlierFiles {
  /** The files that are new in this run. */
  readonly arrived: readonly string[]
  wasRead(name: string): boolean
  /** The file looks like one that was read and is gone. */
  seemsRenamed(name: string): boolean
  /** Earlier runs may have read files that `wasRead` does not know. */
  readonly mayHaveForgotten: boolean
}

/** These files are read all the same, because only the user knows whether their rows are new. */
export function warnOfPossibleCopies(
  names: readonly string[],
  earlier: EarlierFiles,
  workspace: Workspace,
): void {
  const arrived = new Set(earlier.arrived)
  const suspects = names.flatMap((name) => {
    const isCopy = isNamedAsCopy(name)
    const relative = relativesOf(name).find(
      (other) => earlier.wasRead(other) || (isCopy && arrived.has(other)),
    )
    if (relative !== undefined) return `${name} (named like ${relative})`
    if (earlier.seemsRenamed(name)) return `${name} (looks like a file that was read under another name)`
    return isCopy && earlier.mayHaveForgotten ? `${name} (named as a copy)` : []
  })
  if (suspects.length > 0)
    workspace.warn(
      `New files may repeat rows that were already delivered; check the target, or upsert by a key: ${fileList(suspects)}`,
    )
}
