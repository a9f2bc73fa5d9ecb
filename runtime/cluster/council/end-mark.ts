// Notes in a second file how much of a log is synced, because a log that has lost its end looks like a torn write.
// A voter could then elect a leader that lacks committed entries. A lone node's journal uses the same mark.
//
// The mark is written after a sync, and is not synced itself. So it may be outdated or torn, but is never too high.
import type { DiskFile } from '../../contracts/disk.ts'
import { frame, framePayload } from './log-frame.ts'
import type { CouncilStorage } from './council.ts'

const lengthBytes = 6
const markBytesMost = 64

const pathIn = ({ folder }: CouncilStorage): string => `${folder}/synced`

export async function removeEndMark(storage: CouncilStorage): Promise<void> {
  if ((await storage.disk.names(storage.folder)).includes('synced'))
    await storage.disk.remove(pathIn(storage))
}

export async function createEndMark(storage: CouncilStorage): Promise<DiskFile> {
  await removeEndMark(storage)
  return await storage.disk.open(pathIn(storage), 'create')
}

export async function writeEndMark(file: DiskFile, generation: number, length: number): Promise<void> {
  const payload = Buffer.alloc(lengthBytes)
  payload.writeUIntBE(length, 0, lengthBytes)
  // The log has the entries, so a full disk must not fail them here.
  await file.write(frame(payload, { generation, offset: 0 }), 0).catch(() => undefined)
}

/** 0 if there is no valid mark for this generation. */
export async function readEndMark(storage: CouncilStorage, generation: number): Promise<number> {
  const file = await storage.disk.open(pathIn(storage), 'read').catch(() => undefined)
  if (file === undefined) return 0
  const bytes = new Uint8Array(markBytesMost)
  try {
    await file.read(bytes, 0)
  } finally {
    await file.close()
  }
  const payload = framePayload(bytes, { generation, offset: 0 })
  return payload === undefined ? 0 : Buffer.from(payload).readUIntBE(0, lengthBytes)
}
