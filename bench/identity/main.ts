// The cost of a login with 1,000 and with 100,000 accounts, each of which is logged in, on one node with a real journal.
// A login through the provider is timed from its verified claims, so that neither the provider nor Argon2 hides the store.
import { strictEqual } from 'node:assert'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { linkedAccount } from '../../actors/identity/accounts.ts'
import { services } from '../../actors/identity/services.ts'
import type { Person } from '../../actors/identity/external/claims.ts'
import type { Change, Records } from '../../actors/identity/records.ts'
import type { Report, Workloads } from '../standalone.ts'

const issuer = 'https://localhost/'
const config = { identity: { oidcIssuer: issuer, oidcClientId: 'troupe', oidcRoles: ['staff=view'] } }
const batchSize = 500
/** Enough to include the store's snapshots and moves to pages. */
const logins = 2_000

function person(number: number): Person {
  const sub = String(number).padStart(36, '0')
  const id = `oidc:${sub}`
  const profile = { name: `User ${number}`, email: `user${number}@example.com`, claims: {} }
  const membership = { issuer, groups: ['staff'] }
  return {
    id,
    personId: undefined,
    subjects: [id],
    membership,
    profile,
    issuer,
    issuedAt: 0,
    session: { sub, sid: sub },
    refusal: undefined,
  }
}

function loggedIn(records: Records, one: Person): Change[] {
  const { id, session } = one
  const createdAt = Date.now()
  return [
    ['users', id, linkedAccount(records, one, createdAt)],
    [
      'tokens',
      id,
      { id, kind: 'login', name: 'login', user: id, session, createdAt, expiresAt: createdAt + 3_600_000 },
    ],
  ]
}

async function measure(accounts: number, report: Report): Promise<void> {
  const time = async (
    metric: string,
    runs: number,
    work: (run: number) => Promise<unknown>,
  ): Promise<void> => {
    const startMs = performance.now()
    for (let run = 0; run < runs; run++) await work(run)
    report({
      peer: 'troupe',
      metric: `${metric}, ${accounts} accounts`,
      value: (performance.now() - startMs) / runs,
      unit: 'ms',
      runs,
    })
  }
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
  const start = () => startNode({ apps: ['identity'], data: folder.path, config })
  await using node = await start()
  const { replica, signOn, tokens, users } = services(node)
  for (let first = 0; first < accounts; first += batchSize)
    await replica.update((records) =>
      Array.from({ length: batchSize }, (_, index) => loggedIn(records, person(first + index))).flat(),
    )
  await users.createUser({ name: 'ada', password: 'correct horse' })
  const logIn = async (run: number): Promise<void> => {
    const one = person((run * 7_919) % accounts)
    strictEqual((await tokens.authenticate(await signOn.logIn(one)))?.id, one.id)
  }
  for (let run = 0; run < logins / 2; run++) await logIn(run)
  await time('provider', logins, logIn)
  await time('password', 100, () => users.login('ada', 'correct horse'))
  await node.stop()
  await time('restart', 1, async () => {
    await using restarted = await start()
    strictEqual(services(restarted).replica.records.users.size, accounts + 1)
  })
}

export const workloads: Workloads = {
  async login(report) {
    for (const accounts of [1_000, 100_000]) await measure(accounts, report)
  },
}
