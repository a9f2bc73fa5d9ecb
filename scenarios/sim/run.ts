// Entry point of `npm run sim`: runs many seeds and reports the failures.
import { availableParallelism } from 'node:os'
import { readArguments, usage } from './arguments.ts'
import { Report } from './report.ts'
import { minimalFaults, runSeed } from './seed-run.ts'
import { SeedPool } from './seed-pool.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import type { SeedResult } from './seed-run.ts'
import type { SimRequest } from './arguments.ts'

const request = readArguments(process.argv.slice(2))
if (request.type === 'run') process.exitCode = await runSeeds(request)
else if (request.type === 'help') console.log(usage)
else {
  console.error(`${request.why}\n\n${usage}`)
  process.exitCode = 2
}

/** @returns the exit code */
async function runSeeds(options: SimRequest): Promise<number> {
  const report = new Report(new SystemClock(), options)
  const seeds = Array.from({ length: options.seeds }, (_, index) => options.from + index)
  const cores = Math.min(options.cores ?? availableParallelism(), options.seeds)
  const failed: number[] = []
  const ran = (found: SeedResult): void => {
    report.ran(found)
    if (found.flaws.length > 0) failed.push(Number(found.plan.seed))
  }
  if (cores > 1 && !options.isFirst) {
    await using pool = new SeedPool(options, cores)
    await pool.run(seeds, ran)
  } else
    for (const seed of seeds) {
      ran(await runSeed(seed, options))
      if (options.isFirst && failed.length > 0) break
    }
  if (options.shrinks && !options.isReplay && !options.isFirst)
    for (const seed of failed) {
      const least = await minimalFaults(seed, options)
      if (least !== undefined) report.shrank(seed, least)
    }
  return report.end()
}
