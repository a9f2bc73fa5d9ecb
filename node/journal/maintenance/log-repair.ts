// Rewrites damaged segments with the index's copy of their records.
import { isSuperseded } from '../index/head.ts'
import { placeholder } from '../log/stored-record.ts'
import { isIndexDamage } from '../index/record-index.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { DamageTracker } from '../damage-tracker.ts'
import type { Head } from '../index/head.ts'
import type { StoredRecord } from '../log/stored-record.ts'
import type { CompactorDeps } from './compactor.ts'
import type { RepairReport } from './maintenance.ts'

const headsAtOnce = 100

type LogRepairDeps = CompactorDeps & { readonly damage: DamageTracker }

/** Must not run during a compaction. */
export async function repairLog(deps: LogRepairDeps): Promise<RepairReport> {
  const { log, index, gate, checkpointing, damage, tip } = deps
  if (log.segments.at(-1)?.isDamaged === true) await log.rotate()
  const actors = new Set<string>()
  const repaired = await log.repair(async (isMissing, fromPosition) => {
    await checkpointing.run(tip)
    const records: StoredRecord[] = []
    // While a loss is neither attributed nor accepted, the damaged file is the only lasting evidence of it.
    let isComplete = damage.suspectUntil === 0
    const readAfter = async (start: string | undefined): Promise<string | undefined> => {
      const heads = await index.headsAfter(start, headsAtOnce)
      for (const [id, head] of heads) {
        const isSound = head !== undefined && damage.fault(id, head) === undefined
        if (isSound && head.position < fromPosition) continue
        const own = isSound ? await indexedRecords(deps, id, head, isMissing) : undefined
        for (const record of own ?? []) records.push(record)
        if (own === undefined) actors.add(id)
        isComplete &&= own !== undefined
      }
      return heads.at(-1)?.[0]
    }
    let after: string | undefined
    do after = await gate.run(readAfter.bind(undefined, after))
    while (after !== undefined)
    return isComplete ? records : undefined
  })
  return { repaired, actors: [...actors] }
}

/** Undefined if the index lacks any of the actor's records. */
async function indexedRecords(
  { index }: LogRepairDeps,
  id: string,
  head: Head,
  isMissing: (position: number) => boolean,
): Promise<StoredRecord[] | undefined> {
  const found = new Map<number, JournalRecord>()
  // A dropped record may still carry the wake time or the retention bound.
  for (const position of [head.position, head.keepPosition, head.wakePosition].filter(isMissing))
    found.set(position, { ...placeholder(id, head), position })
  const numbers = new Set<number>()
  let hasSnapshot = head.snapshotSeq === 0
  const take = (record: JournalRecord): void => {
    if (isSuperseded(head, record.kind, record.seq)) return
    numbers.add(record.seq)
    hasSnapshot ||= record.kind !== 'commit' && record.seq === head.snapshotSeq
    if (isMissing(record.position)) found.set(record.position, record)
  }
  try {
    for (const pages of [index.pages(id, head.floor), index.wholes(id, head.floor)])
      for await (const page of pages) for (const record of page) take(record)
  } catch (error) {
    if (isIndexDamage(error)) return undefined
    throw error
  }
  // LevelDB silently skips unreadable data.
  if (!hasSnapshot || (head.brokenSeq === 0 && numbers.size <= head.seq - head.firstSeq)) return undefined
  return Array.from(found.values(), (record) => ({
    ...record,
    keepFrom: record.position === head.keepPosition ? head.keepFrom : undefined,
    wakeMs: record.position === head.wakePosition ? head.wakeMs : undefined,
  }))
}
