// The edit model through a bad link and restarts, and through a simulated cluster's failures.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'troupe/client'
import { simulateApp } from 'troupe/testing'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'
import { badLink } from './bad-link.ts'
import { app, card } from './cards-app.ts'
import { checkEdits, disturb, makeEdits } from './edit-model.ts'

const from = Number(process.env.TEST_SEED ?? 1)

test('edits keep their order and user through a bad link and restarts', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-edits-'))
  const options = { apps: [app], data: folder.path, http: { listen: `127.0.0.1:${await freePort()}` } }
  let service = await serveInProcess(options)
  await using _ = { [Symbol.asyncDispose]: () => service.stop() }
  const tabs = Array.from({ length: 8 }, async (__, tab) => {
    using link = await badLink(service.url)
    using client = connect(link.url, { token: 'ada' })
    const edits = makeEdits({
      client,
      random: seededRandom(`${from} ${tab}`),
      sleep,
      pauseMs: 250,
      prefix: `${tab}`,
    })
    return await disturb(link, { random: seededRandom(`link ${from} ${tab}`), sleep }, edits)
  })
  for (let restarts = 0; restarts < 2; restarts++) {
    await sleep(1_500)
    await service.stop()
    service = await serveInProcess(options)
  }
  const edits = (await Promise.all(tabs)).flat()
  expect(edits.length).toBeGreaterThan(1_000)
  await checkEdits(edits, (key) => service.node.entity(card, key).ask('read'))
})

test('edits keep their order and user through failovers', async () => {
  await simulateApp(app, {
    from,
    seeds: Number(process.env.TEST_RUNS ?? 4),
    setup: () => ({ edits: [] }),
    async workload({ as, state, ...tools }) {
      as('bob')
      state.edits = await makeEdits({ ...tools, client: as('ada'), pauseMs: 700 })
    },
    async check({ node, state }) {
      expect(state.edits.length).toBeGreaterThan(100)
      await checkEdits(state.edits, (key) => node.entity(card, key).ask('read'))
    },
  })
})
