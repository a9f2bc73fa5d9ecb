// The data folder of a node that was given none.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Creates a folder that is removed when the stack is disposed. */
export async function temporaryFolder(cleanup: AsyncDisposableStack): Promise<string> {
  return cleanup.use(await mkdtempDisposable(join(tmpdir(), 'troupe-'))).path
}
