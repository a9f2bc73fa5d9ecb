// What each release stored for every app and a waiting workflow opens whole and accepts new writes.
// See make-apps-fixture.ts. The first release had no apps, workflows or PostgreSQL store.
import { execFile, execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { variations } from '../support/variations.ts'
import { loadFixture, unpackFiles } from './fixture-files.ts'

const bin = postgresBin()

async function expectResumed({ files = {}, observed }, ...args: string[]) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-released-'))
  unpackFiles(files, folder.path)
  const program = [
    '--conditions=troupe-source',
    join(import.meta.dirname, 'apps-program.ts'),
    'resume',
    ...args,
  ]
  const { stdout } = await promisify(execFile)(process.execPath, program, { cwd: folder.path })
  expect(observed).toMatchObject({ sales: { count: 520 }, answer: 'an answer during write' })
  expect(JSON.parse(stdout)).toMatchObject({
    observed,
    resumed: {
      order: 'paid 25, sent to Paris',
      steps: ['ship'],
      sales: 520,
      vote: 'passed',
      runs: ['succeeded', 'succeeded'],
      answer: 'an answer during resume',
    },
  })
}

describe.each(
  variations([
    'ae06ed8',
    '6582be52',
    'cea627fa',
    '5cc15380',
    'b5fe44e1',
    '70f0c378',
    '252c4515',
    'c106c6e4-pinned',
    'c106c6e4',
    '7a56f662',
  ]),
)('commit %s', (release) => {
  const { disk, postgres } = loadFixture(`${release}-apps.json.br`)

  test('a data folder', () => expectResumed(disk))

  test.skipIf(bin === undefined)('a PostgreSQL dump, on a node with an empty disk', async () => {
    await using server = await startPostgres()
    execFileSync(join(bin!, 'psql'), ['--quiet', '--set=ON_ERROR_STOP=1', server.url], {
      input: postgres.dump,
    })
    await expectResumed(postgres, server.url)
  })
})
