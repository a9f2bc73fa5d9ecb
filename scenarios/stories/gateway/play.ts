// Gateway scenario: a provider fails and the node that holds the budgets is killed during requests.
import { Fault } from 'troupe'
import { startScriptedProvider } from 'troupe/gateway'
import { defineScenario } from 'troupe/testing'
import { freePort, killHostOf } from './support.ts'
import type { KeyInfo } from 'troupe/gateway'

const port = await freePort()
const url = `http://127.0.0.1:${port}/v1`
/** Five output tokens cost one cent. */
const targets = ['primary', 'backup'].map((name) => ({
  provider: name,
  model: name,
  price: { input: 0, output: 2_000 },
}))

export const gateway = defineScenario({
  summary: 'A provider fails and a node is killed; no request fails and the budget holds.',
  nodes: 3,
  isDurable: true,
  modes: ['local'],
  acts: ['kill'],
  load: ['apps.ts'],
  config: {
    gateway: {
      providers: { primary: { url }, backup: { url } },
      models: { chat: { outputTokens: 5, targets } },
    },
  },
  promise: '50 answered, 30 over budget, $0.50 spent',

  async play(stage) {
    const { apps } = stage.node
    const killed = Promise.withResolvers<void>()
    let isPrimaryDown = false
    let waiting = 0
    await using _ = await startScriptedProvider(async ({ model }) => {
      if (model === 'primary' && isPrimaryDown) throw new Error('Outage')
      if (model === 'backup') {
        waiting++
        await killed.promise
      }
      return 'Scripted answer'
    }, port)
    let answered = 0
    let refused = 0
    const sendOne = async (): Promise<void> => {
      try {
        await apps.call('gateway chat', { model: 'chat', prompt: 'Hello', fresh: true })
        answered++
      } catch (error) {
        if (!Fault.is(error) || error.code !== 'gateway-budget-exceeded') throw error
        refused++
      }
    }
    const send = (length: number) => Promise.all(Array.from({ length }, sendOne))
    const failOver = async (): Promise<void> => {
      await stage.until('the backup has 20 requests', () => waiting === 20)
      stage.say('the primary is down; 20 requests are in progress at the backup')
      await killHostOf(stage, 'gateway/keys')
      killed.resolve()
      await send(40)
    }

    await apps.call('gateway key update', { name: 'internal', budget: 0.5 })
    await send(20)
    stage.say('the budget covers 50 requests; the primary has answered 20')
    isPrimaryDown = true
    await Promise.all([send(20), failOver()])
    const key = async () => (await apps.call<KeyInfo[]>('gateway key ls', {}))[0]
    await stage.until('all requests are settled', async () => (await key())?.reservedUsd === 0)
    return `${answered} answered, ${refused} over budget, $${(await key())?.spentUsd.toFixed(2)} spent`
  },
})
