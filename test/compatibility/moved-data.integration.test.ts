// The compatibility stays with data that is upgraded, exported or migrated.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { temporaryFolder } from '../actors/ledger/support.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { troupeArgs } from '../support/serve.ts'
import { loadFixture, unpackFiles } from './fixture-files.ts'

const secret = 'a secret for tests only'
const troupe = (...args: string[]) =>
  execFileSync(process.execPath, [...troupeArgs, ...args], {
    env: { ...process.env, TROUPE_CLUSTER_SECRET: secret },
  })

async function compatibilityOf(options) {
  await using node = await startNode({ name: 'single', threads: 0, ...options })
  return node.runtime.host.compatibility()
}

test.each([
  ['cea627fa', '0.3'],
  ['5cc15380', 'current'],
  ['b5fe44e1', 'current'],
  ['70f0c378', 'current'],
  ['252c4515', 'current'],
])('the journal of %s and its export start with %s', async (release, expected) => {
  const folder = temporaryFolder()
  unpackFiles(loadFixture(`${release}.json.br`).files, folder)
  const [journal, file, copy] = ['single/journal', 'all.ndjson', 'copy'].map((name) => join(folder, name))
  troupe('journal', 'export', journal, file)
  troupe('journal', 'import', copy, file)
  expect([await compatibilityOf({ journal }), await compatibilityOf({ journal: copy })]).toEqual([
    expected,
    expected,
  ])
})

test.skipIf(postgresBin() === undefined)('a migration to PostgreSQL and back keeps it', async () => {
  await using server = await startPostgres()
  const [data, back] = [temporaryFolder(), join(temporaryFolder(), 'back')]
  await compatibilityOf({ data, compatibility: '0.5' })
  troupe('store', 'migrate', '--from', data, '--store', server.url)
  expect(await compatibilityOf({ store: { url: server.url, secret } })).toBe('0.5')
  troupe('store', 'migrate', '--to', back, '--store', server.url, '--name', 'single')
  expect(await compatibilityOf({ data: back })).toBe('0.5')
})
