// The folder that holds the demo's data.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'

const marker = 'troupe-demo'

/** Disposal deletes only a temporary folder. @throws {Fault} `file-exists` `file-unwritable` */
export async function openFolder(given: string | undefined): Promise<AsyncDisposable & { path: string }> {
  if (given === undefined) return await mkdtempDisposable(join(tmpdir(), 'troupe-demo-'))
  const path = resolve(given)
  try {
    mkdirSync(path, { recursive: true })
    if (!existsSync(join(path, marker)) && readdirSync(path).length > 0)
      throw new Fault('file-exists', `Cannot run the demo in "${given}": it has other files`, {
        hint: 'Choose a new or empty folder, or one from an earlier demo.',
      })
    writeFileSync(join(path, marker), '')
  } catch (error) {
    if (Fault.is(error)) throw error
    throw new Fault('file-unwritable', `Cannot run the demo in "${given}": ${String(error)}`, {
      hint: 'Choose a writable folder.',
    })
  }
  return { path, [Symbol.asyncDispose]: async () => {} }
}
