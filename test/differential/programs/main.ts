// Runs generated programs on whichever release `troupe` resolves to, and writes what they observe:
// node main.ts SEED ROUNDS OUTPUT. They may use only the public API of 0.4.0, or those in `since06` that of 0.6.0.
import { writeFileSync } from 'node:fs'
import manifest from '../../../package.json' with { type: 'json' }
import { describeValue, seededRandom } from '../values.ts'
import { access } from './access.ts'
import { buckets } from './buckets.ts'
import { bursts } from './bursts.ts'
import { cachedReads } from './cached-reads.ts'
import { contexts } from './contexts.ts'
import { faults } from './faults.ts'
import { graph } from './graph.ts'
import { listings } from './listings.ts'
import { pipelines } from './pipelines.ts'
import { queries } from './queries.ts'
import { states } from './states.ts'
import { stores } from './stores.ts'

const [seed, rounds, output] = process.argv.slice(2)
const observed: Record<string, string> = {}
const programs = {
  states,
  access,
  queries,
  faults,
  graph,
  pipelines,
  listings,
  contexts,
  stores,
  cachedReads,
  buckets,
  bursts,
}
const since06 = /^0\.[45]\./.test(manifest.version)
  ? {}
  : {
      ...(await import('./busy-apis.ts').then(({ busyApis }) => ({ busyApis }))),
      ...(await import('./retries.ts')),
      ...(await import('./next-release.ts')),
    }
// The heap is measured first, before other programs have left anything in it.
for (const [area, program] of Object.entries({ ...since06, ...programs })) {
  let count = 0
  await program({
    random: seededRandom(Number(seed)),
    rounds: Number(rounds),
    observe: (name, value) => void (observed[`${area}: ${name} #${count++}`] = describeValue(value)),
  })
}
writeFileSync(output!, JSON.stringify(observed))
