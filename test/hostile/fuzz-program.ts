// Long-running fuzzer: feeds mutated frames and control messages to nodes and packets to sessions, a million by
// default.
import { violationsOf, heapBytes, mebibytes, retryOnStall } from './fuzz-bounds.ts'
import { fuzzNode } from './fuzz.ts'
import { fuzzSession } from '../transports/session/session-fuzz.ts'
import type { FuzzRun } from './fuzz-bounds.ts'

const count = Number(process.argv[2] ?? 1_000_000)
const seed = Number(process.argv[3] ?? 1)
/** Inputs per node or session run. */
const chunk = 100_000

interface Played extends FuzzRun {
  readonly slowestMs: number
  readonly what: string
}

async function node(own: number, frames: number): Promise<Played> {
  const report = await fuzzNode(own, frames)
  const thrown =
    report.answer === 'number' ? report.thrown : [...report.thrown, 'it does not answer any more']
  return { ...report, thrown, what: `${report.words} words, ${report.cuts} links cut` }
}

function session(own: number, units: number): Played {
  const report = fuzzSession(own, units)
  const ended = Object.values(report.reasons).reduce((sum, one) => sum + one, 0)
  return { ...report, what: `${report.frames} frames handed over, ${ended} streams ended` }
}

/** @returns the number of violations */
async function play(
  name: string,
  run: (seed: number, count: number) => Played | Promise<Played>,
): Promise<number> {
  let problems = 0
  let firstBytes: number | undefined
  for (let done = 0; done < count; done += chunk) {
    const own = seed * 1_000 + done / chunk
    const played = await retryOnStall(() => run(own, Math.min(chunk, count - done)))
    const bytes = heapBytes()
    firstBytes ??= bytes
    // Memory retained across runs is a leak too.
    const found = [
      ...new Set([
        ...violationsOf(played),
        ...violationsOf({ stalls: [], thrown: [], grownBytes: bytes - firstBytes }),
      ]),
    ]
    for (const problem of found) console.log(`${name}, seed ${own}: ${problem}`)
    problems += found.length
    const { what, slowestMs, grownBytes } = played
    console.log(
      `${name}: ${Math.min(count, done + chunk)} of ${count}, ${what}, slowest ${slowestMs.toFixed(1)} ms, heap ${mebibytes(bytes)} MiB, ${mebibytes(grownBytes)} more in the end`,
    )
  }
  return problems
}

const problems = (await play('sessions', session)) + (await play('nodes', node))
console.log(`${problems} flaws`)
if (problems > 0) process.exitCode = 1
