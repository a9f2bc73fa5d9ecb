// Reports how many seeds the simulator needs to detect each mutant.
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { copyTree, plant } from './planting.ts'
import { checkInnocent, medianSeeds, sampleOf, tableOf } from './sim-search.ts'
import { likelySeeds, simMutants, machineMutants, marginMutants, readMutants } from './sim-mutants.ts'
import type { FailedRun, Search } from './sim-search.ts'
import type { Mutant } from './mutant.ts'

class NoVerdict extends Error {}

/** Timeout for a range of seeds. */
const mutantMsMax = 600_000
/** Seeds that have passed without a mutant. */
const innocentSeeds = new Set<number>()

const usage = `npm run mutants:sim -- [--seeds N] [NAME …]  plants each bug, or those named, and runs its likely seed and up to N others (default 200) until one fails

  --every N   one of N bugs alone
  --offset N  beginning with this one (default 0): each number gives the next sample
  --table     ends with a table for a page

Exit codes: 0 all were caught, 1 one was not, or a seed fails without any.`

function modeOf(mutant: Mutant): string[] | undefined {
  if (marginMutants.includes(mutant)) return ['--margin']
  if (readMutants.includes(mutant)) return ['--workload', 'reads']
  return machineMutants.includes(mutant) ? ['--workload', 'machines'] : undefined
}

/** @returns undefined if no seed fails. A crash or a timeout is no catch, because no check has seen the bug. */
function runSeeds(folder: string, from: number, count: number, mutant: Mutant): FailedRun | undefined {
  const numbers = ['--from', String(from), '--seeds', String(count), ...(modeOf(mutant) ?? [])]
  const args = ['--conditions=troupe-source', 'scenarios/sim/run.ts', '--first', '--json', ...numbers]
  const options = { cwd: folder, timeout: mutantMsMax, encoding: 'utf8', maxBuffer: 1 << 28 } as const
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, options)
  if (status === 0) return undefined
  const runs = stdout
    .split('\n')
    .flatMap((line) => (line.startsWith('{"type":"seed"') ? [JSON.parse(line)] : []))
  const last = runs.at(-1) as { readonly flaws: readonly string[] } | undefined
  if (status === 1 && last?.flaws[0] !== undefined)
    return { seed: from + runs.length - 1, flaw: last.flaws[0] }
  throw new NoVerdict(
    `seed ${from + runs.length} has no verdict: ${error?.message ?? stderr.trim().slice(-300)}`,
  )
}

/** Reports each result as it arrives. */
function search(folder: string, mutant: Mutant, seeds: number): Search {
  const takeOut = plant(folder, mutant)
  const likely = likelySeeds[mutant.name]
  let caught: FailedRun | undefined
  try {
    caught =
      (likely === undefined ? undefined : runSeeds(folder, likely, 1, mutant)) ??
      runSeeds(folder, 1, seeds, mutant)
  } catch (error) {
    if (!(error instanceof NoVerdict)) throw error
    console.log(error.message)
  }
  takeOut()
  if (caught !== undefined && (modeOf(mutant) !== undefined || !innocentSeeds.has(caught.seed))) {
    checkInnocent(caught, (from, count) => runSeeds(folder, from, count, mutant))
    innocentSeeds.add(caught.seed)
  }
  const text = caught === undefined ? 'MISSED' : `seed ${caught.seed}`.padStart(9)
  const flaw = caught === undefined ? '' : `: ${caught.flaw.split('\n')[0]?.slice(0, 160)}`
  console.log(`${text}  ${mutant.name}${flaw}`)
  return { name: mutant.name, caught }
}

function main(): number {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seeds: { type: 'string', default: '200' },
      every: { type: 'string', default: '1' },
      offset: { type: 'string', default: '0' },
      table: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const { every, offset } = values
  const sample = { names: positionals, every: Number(every), offset: Number(offset) }
  const chosen = sampleOf(simMutants, sample)
  const folder = copyTree()
  try {
    const searches = chosen.map((mutant) => search(folder, mutant, Number(values.seeds)))
    const caught = searches.filter((one) => one.caught !== undefined).length
    if (values.table) console.log(`\n${tableOf(searches)}\n`)
    console.log(
      `${caught} of ${chosen.length} planted bugs caught, half of them within ${medianSeeds(searches)} seeds`,
    )
    return caught === chosen.length ? 0 : 1
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

process.exitCode = main()
