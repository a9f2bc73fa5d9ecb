// The data folder of a node that was given none.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Creates a folder that is removed when the stack is disposed. */
export async function temporaryFolder(cleanup: AsyncDisposableStack): Promise<string> {
  return cleanup.adopt(await mkdtemp(join(tmpdir(), 'troupe-')), (path) =>
    rm(path, { recursive: true, force: true }),
  )
}
