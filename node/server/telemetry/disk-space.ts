// Measures the disks of the journal and the council, and warns before they are full.
import { statfs } from 'node:fs/promises'
import { metric } from './node-metrics.ts'
import type { AppMetric } from '../../apps/app.ts'
import type { Node } from '../../node.ts'

const checkEveryMs = 10_000

export interface DiskSpace {
  readonly use: 'journal' | 'cluster'
  readonly folder: string
  readonly sizeBytes: number
  /** Available to this process. */
  readonly freeBytes: number
}

/** Omits a folder that cannot be measured. */
export async function diskSpaceOf({ journalUpkeep, clusterFiles }: Node): Promise<DiskSpace[]> {
  const folders = [
    ['journal', journalUpkeep?.folder],
    ['cluster', clusterFiles?.folder],
  ] as const
  const spaces: DiskSpace[] = []
  for (const [use, folder] of folders) {
    const stats = folder === undefined ? undefined : await statfs(folder).catch(() => undefined)
    if (folder === undefined || stats === undefined) continue
    const { blocks, bfree, bavail, bsize } = stats
    // Like `df`, this leaves out the blocks that are reserved for root.
    spaces.push({ use, folder, sizeBytes: (blocks - bfree + bavail) * bsize, freeBytes: bavail * bsize })
  }
  return spaces
}

export async function diskMetrics(node: Node): Promise<AppMetric[]> {
  const spaces = await diskSpaceOf(node)
  const each = (key: 'sizeBytes' | 'freeBytes'): AppMetric['values'] =>
    spaces.map((space) => ({ labels: { folder: space.use }, value: space[key] }))
  return [
    metric('disk_size_bytes', 'Capacity of the disk that holds a folder.', each('sizeBytes')),
    metric('disk_free_bytes', 'Free space on the disk that holds a folder.', each('freeBytes')),
  ]
}

/** Warns once each time a disk passes the share. @returns a function that stops the checks */
export function watchDiskSpace(
  node: Node,
  usedShareMax: number,
  warn: (message: string) => void,
): () => void {
  let wasLow = false
  const check = async (): Promise<void> => {
    const spaces = await diskSpaceOf(node)
    const low = spaces.find(({ freeBytes, sizeBytes }) => freeBytes < sizeBytes * (1 - usedShareMax))
    if (low !== undefined && !wasLow) {
      const percent = Math.floor(100 * (1 - low.freeBytes / low.sizeBytes))
      const freeMiB = Math.floor(low.freeBytes / 2 ** 20)
      warn(`The disk of ${low.folder} is ${percent} % full, with ${freeMiB} MiB left: free some space`)
    }
    wasLow = low !== undefined
  }
  void check()
  const timer = setInterval(() => void check(), checkEveryMs).unref()
  return () => clearInterval(timer)
}
