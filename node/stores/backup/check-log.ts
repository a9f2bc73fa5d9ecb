// Checks the records in a copy of a journal folder.
import { open } from 'node:fs/promises'
import { Fault } from '../../../runtime/faults/fault.ts'
import { DamageTracker } from '../../journal/damage-tracker.ts'
import { frameHeadAt, readRecords } from '../../journal/log/frame.ts'
import { frameHeaderBytes, segmentNumber } from '../../journal/log/layout.ts'
import { isUninitialized, listSegments, supersededSegments } from '../../journal/log/list-segments.ts'
import { LogWalk } from '../../journal/log/log-walk.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { pathInBackup } from './manifest.ts'
import type { WalkVisitor } from '../../journal/log/log-walk.ts'
import type { BackupFile } from './manifest.ts'

interface Place {
  readonly file: string
  readonly offset: number
  readonly bytes: number
}

/**
 * Reads each log as a starting node would. An accepted loss passes.
 * @param indexedUpTo by node, a position that its log must reach
 * @throws {Fault} `backup-damaged`
 */
export async function checkLogs(
  backup: string,
  files: readonly Omit<BackupFile, 'sha256'>[],
  indexedUpTo?: ReadonlyMap<string, number>,
): Promise<void> {
  const [gap] = await gapsInLogs(backup, files, indexedUpTo)
  if (gap === undefined) return
  throw new Fault('backup-damaged', `Cannot use the journal of ${gap}`, {
    hint: 'Run "journal compact" on that node, which repairs the file, and make a new backup.',
  })
}

/** For each node whose log has a gap, the node's name and the first place. */
export async function gapsInLogs(
  backup: string,
  files: readonly Omit<BackupFile, 'sha256'>[],
  indexedUpTo?: ReadonlyMap<string, number>,
): Promise<string[]> {
  const logs = files.filter(({ path }) => path.startsWith('log/'))
  const gaps: string[] = []
  for (const [node, position] of indexedUpTo ?? [])
    if (position > 0 && !logs.some((log) => log.node === node))
      gaps.push(`"${node}": its log files are missing`)
  for (const [node, file] of new Map(logs.map((log) => [log.node, log]))) {
    const damage = await firstDamage(
      pathInBackup(backup, file).slice(0, -file.path.length - 1),
      indexedUpTo?.get(node) ?? 0,
    )
    if (damage !== undefined) gaps.push(`"${node}": ${damage.file} is damaged at byte ${damage.offset}`)
  }
  return gaps
}

/** Whether any node's log has a record that matches. */
export async function hasRecord(
  backup: string,
  files: readonly Omit<BackupFile, 'sha256'>[],
  matches: (record: { readonly id: string; readonly seq: number }) => boolean,
): Promise<boolean> {
  const logs = files.filter(({ path }) => path.startsWith('log/'))
  let isFound = false
  for (const file of new Map(logs.map((log) => [log.node, log])).values())
    await walkLog(pathInBackup(backup, file).slice(0, -file.path.length - 1), {
      frame: (_, frame) => void (isFound ||= readRecords(frame, 0).some(matches)),
      torn() {},
    })
  return isFound
}

async function walkLog(folder: string, visitor: Pick<WalkVisitor, 'frame' | 'torn'>): Promise<LogWalk> {
  const disk = new SystemDurableDisk()
  const all = await listSegments(disk, `${folder}/log`, undefined)
  const superseded = supersededSegments(all)
  const found = all.filter(
    (one) => !superseded.includes(one) && !(one === all.at(-1) && isUninitialized(one)),
  )
  const walk = new LogWalk(disk, `${folder}/log`, { after: 0, progress() {}, ...visitor })
  for (const [index, one] of found.entries()) await walk.take(one, found[index + 1])
  return walk
}

async function firstDamage(folder: string, indexedUpTo: number): Promise<Place | undefined> {
  const tails: Place[] = []
  const torn = (file: string, offset: number, bytes: number): void => void tails.push({ file, offset, bytes })
  const walk = await walkLog(folder, { frame() {}, torn })
  walk.gaps.reach(indexedUpTo + 1)
  const { resolvedUntil } = await DamageTracker.open(new SystemDurableDisk(), folder)
  const hole = walk.gaps.holes.find(({ toPosition }) => Math.max(1, toPosition - 1) > resolvedUntil)
  const [tail] = tails
  if (hole !== undefined || tail === undefined || tail.bytes < frameHeaderBytes) return hole
  // A write in progress is a valid header with too few bytes after it.
  await using file = await open(`${folder}/log/${tail.file}`)
  const { buffer } = await file.read(Buffer.alloc(frameHeaderBytes), { position: tail.offset })
  const head = frameHeadAt(buffer, 0, segmentNumber(tail.file) ?? 0, tail.offset)
  return head !== undefined && head.length > tail.bytes ? undefined : tail
}
