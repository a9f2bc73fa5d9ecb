// The file that tells a node that its whole cluster was restored, and which nodes the backup had.
import { readFile } from 'node:fs/promises'
import { systemDiskFault } from '../../platform/disk-errors.ts'

export function restoredMarkerBytes(nodes: readonly string[]): Uint8Array {
  return Buffer.from(JSON.stringify({ format: 1, nodes }))
}

/** @returns undefined for the empty marker of `cluster recover` or an earlier release @throws {Fault} `disk-failed` */
export async function readRestoredNodes(file: string): Promise<readonly string[] | undefined> {
  try {
    const text = await readFile(file, 'utf8')
    const { format, nodes } = (text === '' ? {} : JSON.parse(text)) as { format?: number; nodes?: string[] }
    return format === 1 ? nodes : undefined
  } catch (error) {
    throw systemDiskFault('read', file, error)
  }
}
