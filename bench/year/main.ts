// Repeats ordinary cycles on a real service whose live data stays constant, and reports what one cycle leaves behind.
// It needs Linux, `faketime` and the build. `CYCLES` sets the cycles of each of the four rounds.
//
// After each round the date moves on by two days, entities passivate and the journal is compacted. A figure is the median
// of the slopes after the first round. A heap's slope is a leak only if it remains with more cycles than the caches hold:
// 100,000 routes, 65,536 paths and 32 MiB of records.
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { globSync, mkdtempDisposableSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '../../node/client/index.ts'
import { Rig, secret } from '../size/rig.ts'
import type { RigNode } from '../size/rig.ts'
import type { Report, Workloads } from '../standalone.ts'

const width = 20
const cycles = Math.ceil(Number(process.env['CYCLES'] ?? 1_000) / width) * width

/** Runs `width` cycles. */
type Batch = (node: RigNode) => Promise<unknown>
const batchOf =
  (cycle: Batch): Batch =>
  (node) =>
    Promise.all(Array.from({ length: width }, () => cycle(node)))

async function measure(report: Report, batch: Batch, flags: readonly string[] = []): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-year-'))
  await using rig = new Rig(folder.path, cycles, report)
  const dateFile = join(folder.path, 'date')
  setDay(dateFile, 0)
  rig.app = join(import.meta.dirname, 'app.ts')
  rig.env = {
    ...withDateFrom(dateFile),
    NODE_OPTIONS: `--expose-gc --import=${import.meta.resolve('./probe.ts')}`,
  }
  const node = await rig.start('year', [
    '--data=data',
    '--threads=1',
    '--requests-per-second-max=1000000',
    ...flags,
  ])
  const readings: Record<string, number>[] = []
  for (const round of [1, 2, 3, 4]) {
    for (let done = 0; done < cycles; done += width) await batch(node)
    await sleep(2_000)
    setDay(dateFile, 2 * round)
    await sleep(1_500)
    // A write makes the node look for due timers.
    await node.post('/commands/buy', {})
    await sleep(3_000 + cycles)
    await node.post('/commands/journal/compact', {})
    const { main, others } = await node.post<{ main: number; others: number }>('/commands/heaps', {})
    const bytesOf = (pattern: string): number =>
      globSync(join(folder.path, 'data/journal', pattern)).reduce(
        (sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0),
        0,
      )
    readings.push({
      'main heap': main,
      'other heaps': others,
      log: bytesOf('log/*'),
      index: bytesOf('index/**/*.{ldb,log}'),
    })
  }
  for (const metric of Object.keys(readings[0] ?? {})) {
    const values = readings.map((reading) => reading[metric] ?? 0)
    const slopes = values.slice(1).map((value, at) => (value - (values[at] ?? 0)) / cycles)
    rig.report(metric, slopes.toSorted((a, b) => a - b)[1] ?? 0, 'bytes per cycle')
  }
}

function setDay(file: string, day: number): void {
  writeFileSync(`${file}.new`, `+${day * 86_400}\n`)
  renameSync(`${file}.new`, file)
}

/** Only the date moves, so whatever expires by uptime stays. */
function withDateFrom(file: string): NodeJS.ProcessEnv {
  return {
    LD_PRELOAD: execFileSync('faketime', ['-m', '-f', '+0', 'printenv', 'LD_PRELOAD'], {
      encoding: 'utf8',
    }).trim(),
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    NO_FAKE_STAT: '1',
  }
}

async function visit({ url }: RigNode, way: 'watch' | 'presence'): Promise<void> {
  using client = connect(url, { token: secret })
  await (
    way === 'watch' ? client.entity('cart', randomUUID()).watch() : client.entity('room', 'hall').presence()
  ).caughtUp()
}

const inNode =
  'write passivate forget key retry transaction receiver timer query run topic crash projection'.split(' ')

export const workloads: Workloads = {
  ...Object.fromEntries(
    inNode.map((name) => [
      name,
      (report: Report) => measure(report, (node) => node.post('/commands/cycle', { name })),
    ]),
  ),
  watch: (report) =>
    measure(
      report,
      batchOf((node) => visit(node, 'watch')),
    ),
  seat: (report) =>
    measure(
      report,
      batchOf((node) => visit(node, 'presence')),
    ),
  'audited-command': (report) =>
    measure(
      report,
      batchOf((node) => node.post('/commands/buy', {})),
      ['--app=healing'],
    ),
}
