// The configuration of the tests: the sources by their condition, each file in a thread of its own.
import { defineConfig } from 'vitest/config'

/** Where the counts go as JSON, for who adds them up; see .ci/run. */
const report = process.env['TEST_REPORT']

/** Tests that live on virtual time alone: a busy machine makes them slower, not different, so two run at once. */
const timeless = [
  'test/{actors,contracts,properties,runtime,supervisors}/**/*.test.ts',
  'test/scenarios/{sim,testing}/**/*.test.ts',
  'test/transports/{codec,link,routing,rpc,session}/**/*.test.ts',
]

export default defineConfig({
  resolve: { conditions: ['troupe-source'] },
  ssr: { resolve: { conditions: ['troupe-source'] } },
  test: {
    pool: 'threads',
    // A loaded machine is no failure: what never ends is found all the same.
    testTimeout: 60_000,
    reporters: report === undefined ? ['default'] : ['default', ['json', { outputFile: report }]],
    projects: [
      {
        extends: true,
        test: { name: 'timeless', include: timeless, maxWorkers: 2, sequence: { groupOrder: 1 } },
      },
      {
        extends: true,
        test: {
          name: 'timed',
          include: ['test/**/*.test.ts'],
          exclude: timeless,
          maxWorkers: 1,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
})
