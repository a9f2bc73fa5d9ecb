// Edits through a bad link to three processes.
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'troupe/client'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { hasChromium, launchChromium } from '../../support/browser.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { serveProcesses } from '../../support/serve.ts'
import { badLink } from './bad-link.ts'
import { checkEdits, disturb, makeEdits } from './edit-model.ts'
import { openCardPage } from './open-card-page.ts'

const apps = [`${import.meta.dirname}/cards-app.ts`]

const openLink = (nodes) => badLink(...nodes.map(({ url }) => url))
const read = (key, nodes) =>
  nodes[0].client('ada').entity('card', key).ask('read', undefined, { retry: true })

test.skipIf(!hasChromium)(
  'typing through a 20 s tunnel and a rolling restart ends with the typed text',
  async () => {
    await using cluster = await serveProcesses({ count: 3, apps })
    using link = await openLink(cluster.nodes)
    await using browser = await launchChromium()
    const page = await openCardPage(browser, link.url)
    await page.evaluate(`cards.edit('typed')`)
    await page.getByRole('textbox').focus()
    const troubles = (async () => {
      await sleep(1_000)
      link.isStalled = true
      await sleep(20_000)
      link.isStalled = false
      for (const node of cluster.nodes) await node.restart()
      return true
    })()
    const typed = []
    while (!(await Promise.race([troubles, sleep(400)]))) {
      await page.keyboard.press(String(typed.length % 10))
      typed.push(await page.getByRole('textbox').inputValue())
    }
    await page.getByText(`0 pending: ${typed.at(-1)}`, { exact: true }).waitFor()
    expect((await read('typed', cluster.nodes)).log.map(({ text }) => text)).toEqual(typed)
  },
)

async function editThroughFailover(nodes) {
  const tabs = Array.from({ length: 4 }, async (_, tab) => {
    using link = await openLink(nodes)
    using client = connect(link.url, { token: 'ada' })
    const edits = makeEdits({ client, random: seededRandom(`${tab}`), sleep, pauseMs: 700, prefix: `${tab}` })
    return await disturb(link, { random: seededRandom(`link ${tab}`), sleep }, edits)
  })
  await sleep(5_000)
  await nodes[1].kill()
  const edits = (await Promise.all(tabs)).flat()
  expect(edits.length).toBeGreaterThan(500)
  await checkEdits(edits, (key) => read(key, nodes))
}

test('the edit model holds through a bad link and a failover', async () => {
  await using cluster = await serveProcesses({ count: 3, apps })
  await editThroughFailover(cluster.nodes)
})

test.skipIf(postgresBin() === undefined)('the edit model holds on PostgreSQL', async () => {
  await using cleanup = new AsyncDisposableStack()
  const database = cleanup.use(await startPostgres())
  const env = {
    TROUPE_STORE: database.url,
    TROUPE_CLUSTER_SECRET: 'a secret that is only for this test of edits',
  }
  const nodes = []
  for (const name of ['n1', 'n2', 'n3'])
    nodes.push(...cleanup.use(await serveProcesses({ apps, env, args: [`--name=${name}`] })).nodes)
  await editThroughFailover(nodes)
})
