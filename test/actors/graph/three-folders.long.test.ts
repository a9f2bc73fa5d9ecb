import { expect, test } from 'vitest'
import { driveThreeFolders } from './three-folders.ts'
import { hasTools } from './tools.ts'

const seed = Number(process.env['TEST_SEED'] ?? 1)

test
  .skipIf(!hasTools)
  .each(Array.from({ length: Number(process.env['TEST_RUNS'] ?? 20) }, (_, run) => seed + run + 1))(
  'folders that are in step are equal and have every edit in its own note (seed %i)',
  async (each) => {
    expect(await driveThreeFolders(each, 60)).toBeGreaterThan(0)
  },
)
