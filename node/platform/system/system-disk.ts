// The `Disk` implementation backed by the file system.
import { decodeText } from '../text-encoding.ts'
import { constants } from 'node:fs'
import { appendFile, mkdir, open, readdir, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { inheritOwner } from '../folder-owner.ts'
import { codeOf, systemReasonOf } from '../disk-errors.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'

/** Only the owner may read and write. */
const privateFile = 0o600
const privateFolder = 0o700

export class SystemDisk implements Disk {
  async read(path: string, bytesMax: number): Promise<string> {
    try {
      // O_NONBLOCK avoids hanging on a FIFO.
      await using file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK)
      const stat = await file.stat()
      if (!stat.isFile()) throw unreadable(path, 'it is not a regular file')
      const bytes = Buffer.alloc(Math.min(stat.size, bytesMax) + 1)
      const { bytesRead } = await file.read(bytes, 0, bytes.length, 0)
      if (bytesRead > bytesMax) throw unreadable(path, `it has more than ${bytesMax} bytes`)
      const text = decodeText(bytes.subarray(0, bytesRead))
      if (text !== undefined) return text
      throw unreadable(path, 'its encoding is not UTF-8 or UTF-16', 'Save it as UTF-8.')
    } catch (error) {
      throw Fault.is(error) ? error : unreadable(path, systemReasonOf(error))
    }
  }

  append(path: string, text: string): Promise<void> {
    return written(path, async () => {
      await mkdir(dirname(path), { recursive: true, mode: privateFolder })
      await appendFile(path, text, { mode: privateFile })
      await inheritOwner(path)
    })
  }

  replace(path: string, text: string): Promise<void> {
    return written(path, async () => {
      await mkdir(dirname(path), { recursive: true, mode: privateFolder })
      const beside = `${path}.${process.pid}`
      await writeFile(beside, text, { mode: privateFile })
      await inheritOwner(beside)
      await rename(beside, path)
    })
  }

  async list(path: string): Promise<string[]> {
    try {
      const entries = await readdir(path, { withFileTypes: true })
      return entries.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name)).toSorted()
    } catch {
      return []
    }
  }
}

async function written(path: string, write: () => Promise<void>): Promise<void> {
  try {
    await write()
  } catch (error) {
    const reason = codeOf(error) === 'EEXIST' ? 'its folder is a file (EEXIST)' : systemReasonOf(error)
    throw new Fault('file-unwritable', `Cannot write "${escapeText(path, 300)}": ${reason}`, {
      hint: 'Check the folder and its permissions.',
      cause: error,
    })
  }
}

function unreadable(path: string, reason: string, hint = 'Check its path and permissions.'): Fault {
  return new Fault('file-unreadable', `Cannot read "${escapeText(path, 300)}": ${reason}`, {
    hint,
  })
}
