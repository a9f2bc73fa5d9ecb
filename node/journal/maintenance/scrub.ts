// Reads a journal's log and index in bounded memory. It marks damaged segments, and has a damaged index rebuilt.
import { readRecords } from '../log/frame.ts'
import { isIndexDamage } from '../index/record-index.ts'
import type { CompactorDeps } from './compactor.ts'
import type { IndexRepair } from './index-repair.ts'

/** Actors whose heads are looked up together. */
const actorsAtOnce = 1_000

/** A byte that is only checksummed counts less toward the pace than a byte that is decoded. */
const fileCheckWeight = 1 / 8

type ScrubDeps = CompactorDeps & { readonly repair: IndexRepair }
type Pace = ((bytes: number) => unknown) | undefined

/** `pace` is awaited with the number of bytes read. */
export async function scrub(deps: ScrubDeps, pace: Pace): Promise<void> {
  const { log, checkpointing } = deps
  await checkIndexFiles(deps, pace)
  const lastSeqs = new Map<string, number>()
  await log.check(async (frame) => {
    for (const { id, seq, position } of readRecords(frame, 0))
      if (position <= checkpointing.position) lastSeqs.set(id, seq)
    if (lastSeqs.size >= actorsAtOnce) await compareHeads(deps, lastSeqs)
    await pace?.(frame.length)
  })
  await compareHeads(deps, lastSeqs)
  await scanIndex(deps, pace)
}

/** Comes before any read of the index. An abort in each scrub would come too late for `CrashLoopGuard` to count it. */
async function checkIndexFiles({ gate, index, repair }: ScrubDeps, pace: Pace): Promise<void> {
  for await (const { path, bytes, isDamaged } of index.checkFiles()) {
    if (isDamaged) {
      await gate.run(() => repair.rebuildAll(`${path} has a damaged block`)).catch(unlessIndexDamage)
      return
    }
    await pace?.(bytes * fileCheckWeight)
  }
}

/** Damage that cannot be repaired ends the scan. The log then has a gap, which is reported already. */
export async function scanIndex({ gate, index }: ScrubDeps, pace: Pace): Promise<void> {
  if (!index.canRefill) return
  let after: Uint8Array | undefined
  do {
    const [last, bytes = 0] = (await gate.run(index.scan.bind(index, after)).catch(unlessIndexDamage)) ?? []
    after = last
    await pace?.(bytes)
  } while (after !== undefined)
}

/** Finds damage that is older than the index's checksums, and empties `lastSeqs`. */
async function compareHeads(
  { gate, index, repair }: ScrubDeps,
  lastSeqs: Map<string, number>,
): Promise<void> {
  const logged = [...lastSeqs]
  lastSeqs.clear()
  const compared = gate.run(async () => {
    const heads = await index.heads(logged.map(([id]) => id))
    const [id] = logged.find(([, seq], place) => (heads[place]?.seq ?? 0) < seq) ?? []
    if (id !== undefined) await repair.rebuildAll(`it lacked records of "${id}"`)
  })
  await compared.catch(unlessIndexDamage)
}

function unlessIndexDamage(error: unknown): undefined {
  if (!isIndexDamage(error)) throw error
}
