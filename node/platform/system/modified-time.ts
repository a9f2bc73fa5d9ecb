// Reads when a file on the real disk was last written.
import { stat } from 'node:fs/promises'

/** Undefined if the file cannot be reached. */
export function modifiedMs(path: string): Promise<number | undefined> {
  return stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => undefined,
  )
}
