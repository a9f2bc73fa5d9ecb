// File operations that backup and restore share.
import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { writeAll } from '../../../runtime/contracts/disk-writes.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'

const disk = new SystemDurableDisk()

/**
 * Creates and syncs a file that only its owner can read.
 * @returns its SHA-256 in hexadecimal
 * @throws {Fault} `disk-failed` `command-cancelled`
 */
export async function writeDurably(
  path: string,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  signal?: AbortSignal,
): Promise<string> {
  await disk.makeFolder(dirname(path))
  const hash = createHash('sha256')
  const file = await disk.open(path, 'create')
  try {
    let offset = 0
    for await (const chunk of chunks) {
      if (signal?.aborted === true) {
        throw new Fault('command-cancelled', 'Cannot finish copying: the command was cancelled', {
          hint: 'Run it again with an empty target folder.',
        })
      }
      await writeAll(file, chunk, offset)
      hash.update(chunk)
      offset += chunk.length
    }
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.syncFolder(dirname(path))
  return hash.digest('hex')
}

/** Accepts a missing folder and a freshly formatted volume. @throws {Fault} `folder-occupied` `disk-failed` */
export async function requireEmpty(folder: string): Promise<void> {
  const names = (await disk.names(folder).catch(ignoreMissing)) ?? []
  if (names.every((name) => name === 'lost+found/')) return
  throw new Fault(
    'folder-occupied',
    `Cannot write to "${escapeText(folder, 300)}": the folder is not empty`,
    {
      hint: 'Choose a new folder, or move this one away. Existing files are never overwritten.',
    },
  )
}

export type ByteProgress = (done: number, all: number) => void

/** Returns a function that passes chunks through, and reports the running total of all that it has passed. */
export function byteCounter(
  all: number,
  progress: ByteProgress | undefined,
): (chunks: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array> {
  let done = 0
  return async function* (chunks) {
    for await (const chunk of chunks) {
      yield chunk
      done += chunk.byteLength
      progress?.(done, all)
    }
  }
}
