// The first key press of a search, in a graph of GRAPH_NOTES notes and in one of a tenth of that size.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openDevice } from 'troupe/graph'
import type { Report } from '../standalone.ts'

const noteCount = Number(process.env['GRAPH_NOTES'] ?? 50_000)
const letters = 'abcdefghijklmnopqrstuvwxyz'
const batchNotes = 500
const runs = 10

function word(seed: number): string {
  const number = (Math.imul(seed + 1, 2_654_435_761) >>> 0) % 20_000
  return letters.charAt(number % letters.length) + number.toString(36)
}

export async function prefixSearch(report: Report): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
  await using device = await openDevice(folder.path)
  const { graph } = device
  for (const size of [noteCount / 10, noteCount]) {
    for (let start = graph.index.size; start < size; start += batchNotes) {
      const notes = Array.from({ length: batchNotes }, (_, index) => start + index)
      graph.update(
        notes.map((note) => ({
          op: 'put',
          id: `Note ${note}`,
          text: Array.from({ length: 60 }, (_, index) => word(note * 60 + index)).join(' '),
        })),
      )
    }
    const searchAll = async (): Promise<void> => {
      for (const letter of letters) await graph.search(letter, { prefix: true, limit: 50 })
    }
    await searchAll()
    const before = process.cpuUsage()
    for (let run = 0; run < runs; run++) await searchAll()
    const { user, system } = process.cpuUsage(before)
    const value = (user + system) / 1_000 / runs / letters.length
    report({ peer: 'troupe', metric: `one letter, ${size} notes`, value, unit: 'CPU ms', runs })
  }
}
