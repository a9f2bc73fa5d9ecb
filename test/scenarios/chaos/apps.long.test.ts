// An app's own test runs on real processes.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { Namespaces } from '../../../scenarios/chaos/hosts/namespaces.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { expectKept } from '../../support/scenario.ts'

async function chaos(words, env = {}) {
  using out = mkdtempDisposableSync(join(tmpdir(), 'troupe-app-'))
  const args = `--conditions=troupe-source troupe.ts chaos run ${words} --seed 1 --out ${out.path}`.split(' ')
  const ended = promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } })
  const { code = 0, stdout, stderr } = await ended.catch((error) => error)
  return `exit ${code}\n${stdout}${stderr}`
}

const passed = /^exit 0[^]*^true +the app's own test/m

test("the ticket shop's test file passes under the smoke plan", async () => {
  expect(await chaos('smoke --app examples/tickets/app.test.ts')).toMatch(passed)
})

test.skipIf(postgresBin() === undefined)('the built-in app passes on PostgreSQL', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  expect(await chaos(`smoke --app escrow --store ${server.url}`)).toMatch(passed)
})

const canPartition = postgresBin() !== undefined && (await Namespaces.unavailableReason()) === undefined

test.skipIf(!canPartition)('the built-in app passes partitions on PostgreSQL', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  const output = await chaos(
    `smoke --app escrow --store ${server.url} --fault isolate --fault mute --require --lasts 20s`,
  )
  expect(output).toMatch(passed)
  expect(output).toContain('faults of 2 kinds')
})

test("a short skip waits, and so does the check for a service's delay", async () => {
  const words = 'smoke --app test/scenarios/chaos/late-service-app.ts --nodes 1 --lasts 0s --loopback'
  expect(await chaos(words)).toMatch(passed)
})

test('stuck work, an unanswered origin and a failed check fail a run with worker threads', async () => {
  let connections = 0
  await using server = createServer((socket) => void (connections++, socket.destroy())).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${server.address().port}`
  const words = 'default --app test/scenarios/chaos/careless-app.ts --nodes 1 --lasts 0s --loopback --json'
  const output = await chaos(words, { UNANSWERED_URL: url })
  for (const text of ['exit 1', 'alarm/arm has the stuck timer', `the app called ${url}`, 'The alarm is off'])
    expect(output).toContain(text)
  expect(connections).toBe(0)
})

test.each(['sim', 'local'])("a scenario runs an app's test in the mode %s", async (mode) => {
  expect(await expectKept('escrow', { mode })).toMatchObject({ mode })
})

test('a module without a workload is refused', async () => {
  expect(await chaos('smoke --app examples/tickets/app.ts')).toContain('1 apps and 0 workloads')
})
