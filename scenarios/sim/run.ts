// Entry point of `npm run sim`: runs many seeds and reports the failures.
import { availableParallelism } from 'node:os'
import { readArguments, usage } from './arguments.ts'
import { Report } from './report.ts'
import { leastMishaps, runSeed } from './seed-run.ts'
import { SeedCrew } from './seed-crew.ts'
import { SystemClock } from '../../node/system-clock.ts'
import type { SeedFound } from './seed-run.ts'
import type { SimRequest } from './arguments.ts'

const request = readArguments(process.argv.slice(2))
if (request.type === 'run') process.exitCode = await runSeeds(request)
else if (request.type === 'help') console.log(usage)
else {
  console.error(`${request.why}\n\n${usage}`)
  process.exitCode = 2
}

/** @returns the exit code */
async function runSeeds(of: SimRequest): Promise<number> {
  const report = new Report(new SystemClock(), of)
  const seeds = Array.from({ length: of.seeds }, (_, index) => of.from + index)
  const cores = Math.min(of.cores ?? availableParallelism(), of.seeds)
  const failed: number[] = []
  const ran = (found: SeedFound): void => {
    report.ran(found)
    if (found.flaws.length > 0) failed.push(Number(found.plan.seed))
  }
  if (cores > 1 && !of.isFirst) {
    await using crew = new SeedCrew(of, cores)
    await crew.play(seeds, ran)
  } else
    for (const seed of seeds) {
      ran(await runSeed(seed, of))
      if (of.isFirst && failed.length > 0) break
    }
  if (of.shrinks && !of.isReplay && !of.isFirst)
    for (const seed of failed) {
      const least = await leastMishaps(seed, of)
      if (least !== undefined) report.shrank(seed, least)
    }
  return report.end()
}
