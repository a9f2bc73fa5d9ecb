// Two tiers of tests. `unit` needs only this repository. `integration` uses real clusters, servers, a browser and long property runs.
import { defineConfig } from 'vitest/config'
import { SlowFirstSequencer } from './test/support/sequencer.ts'

/** Where to write a JSON report; `.ci/run` adds up the counts. */
const report = process.env['TEST_REPORT']
const integration = ['test/**/*.integration.test.ts']

export default defineConfig({
  resolve: { conditions: ['troupe-source'] },
  ssr: { resolve: { conditions: ['troupe-source'] } },
  test: {
    env: { TROUPE_LOG: process.env['TROUPE_LOG'] ?? 'silent' },
    setupFiles: ['test/support/setup.ts'],
    unstubEnvs: true,
    pool: 'threads',
    // More than the two cores, because tests often wait for timers, disks and processes.
    maxWorkers: 3,
    sequence: { sequencer: SlowFirstSequencer },
    fsModuleCache: true,
    // Generous, so that a loaded machine does not fail a test.
    testTimeout: 60_000,
    hookTimeout: 120_000,
    reporters: report === undefined ? ['default'] : ['default', ['json', { outputFile: report }]],
    projects: [
      // Unit test files share a thread's modules, because importing the runtime takes longer than most of them run.
      {
        extends: true,
        test: { name: 'unit', include: ['test/**/*.test.ts'], exclude: integration, isolate: false },
      },
      { extends: true, test: { name: 'integration', include: integration, testTimeout: 180_000 } },
    ],
  },
})
