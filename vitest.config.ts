// Tests are divided by what they depend on; CONTRIBUTING.md describes the tiers.
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { sourceNodeOptions } from './test/support/programs.ts'
import { SlowFirstSequencer } from './test/support/sequencer.ts'
import { ProgressReporter } from './test/support/progress.ts'

/** Where to write a JSON report; `.ci/run` adds up the counts. */
const report = process.env['TEST_REPORT']
/** Like unit tests, but each file takes seconds of CPU. */
const slow = ['test/**/*.slow.test.ts']
const integration = ['test/**/*.integration.test.ts']
/** Real clusters hold leases, so nothing else may take their CPU. */
const alone = ['test/**/*.alone.integration.test.ts']
/** Slow variations, which `.ci/long` runs. */
const long = ['test/**/*.long.test.ts']
/** Detects hangs only. Beside other tests, one of these takes up to three times as long as alone. */
const patient = { testTimeout: 600_000, hookTimeout: 600_000 }
/**
 * Files that run at the same time must not share a process. A child that one starts holds a copy of the process's
 * sockets until its `exec`, so a port that another file has just closed would still be in use.
 */
const concurrent = { pool: 'forks' } as const

export default defineConfig({
  resolve: { conditions: ['troupe-source'] },
  ssr: { resolve: { conditions: ['troupe-source'] } },
  test: {
    env: {
      TROUPE_LOG: process.env['TROUPE_LOG'] ?? 'silent',
      // Without the cache, each process and thread strips the types from the whole runtime again.
      NODE_COMPILE_CACHE:
        process.env['NODE_COMPILE_CACHE'] ?? join(import.meta.dirname, 'node_modules/.cache/compile'),
      NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${sourceNodeOptions}`,
    },
    setupFiles: ['test/support/setup.ts'],
    unstubEnvs: true,
    pool: 'threads',
    maxWorkers: availableParallelism(),
    sequence: { sequencer: SlowFirstSequencer },
    // Node.js loads the modules itself, as it does for users. Vite's runner puts a getter before every imported name.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // These detect hangs only, however slow the machine is.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 120_000 } },
    coverage: {
      // Only code in the tests' own threads is counted, and none that runs in a browser.
      include: ['{runtime,supervisors,transports,node,actors,scenarios}/**/*.ts'],
      exclude: ['**/{web,assets}/**'],
      reporter: ['text-summary', 'html'],
      reportOnFailure: true,
      thresholds: { lines: 75 },
    },
    reporters: [
      'minimal',
      new ProgressReporter(),
      ...(report === undefined ? [] : [['json', { outputFile: report }] as ['json', object]]),
    ],
    projects: [
      // Unit test files share a worker's modules, because importing the runtime takes longer than most of them run.
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...slow, ...integration, ...long],
          isolate: false,
          ...concurrent,
        },
      },
      { extends: true, test: { name: 'slow', include: slow, isolate: false, ...concurrent } },
      {
        extends: true,
        test: { name: 'integration', include: integration, exclude: alone, ...concurrent, ...patient },
      },
      {
        extends: true,
        test: { name: 'alone', include: alone, maxWorkers: 1, sequence: { groupOrder: 1 }, ...patient },
      },
      {
        extends: true,
        test: { name: 'long', include: long, maxWorkers: 1, sequence: { groupOrder: 2 }, ...patient },
      },
    ],
  },
})
