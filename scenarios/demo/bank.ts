// The demo's bank: wallets, transfers in transactions, and a switch that imitates a release with a bug.
import { randomInt, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { BroadcastChannel } from 'node:worker_threads'
import { defineEntity, defineWorkflow, Fault } from 'troupe'
import type { Node } from 'troupe'

interface Transfer {
  readonly from: string
  readonly to: string
  readonly amount: number
}

const wallets = 200

/** Each thread has its own copy of this module, so the main thread passes the switch on. */
const threads = new BroadcastChannel('demo release').unref()
let isBroken = false
threads.addEventListener('message', (event) => (isBroken = Reflect.get(event, 'data') === true))

export const release = defineEntity('demo-release', {
  state: () => ({ isBroken: false }),
  on: {
    set: ({ state }, value: boolean) => void (state.isBroken = value),
    get: ({ state }) => state.isBroken,
  },
})

export const wallet = defineEntity('wallet', {
  state: () => ({ balance: 10_000 }),
  events: { changed: (state, amount: number) => void (state.balance += amount) },
  index: ({ balance }) => ({ balance }),
  on: {
    credit(self, amount: number) {
      // The broken release reads a field that no stored wallet has.
      const fee = isBroken ? (self.state as unknown as { plan: { fee: number } }).plan.fee : 0
      self.persist('changed', amount - fee)
    },
    debit(self, amount: number) {
      if (amount > self.state.balance)
        throw new Fault('balance-low', `Cannot debit ${amount} from ${self.state.balance}`, {
          hint: 'Send less.',
        })
      self.persist('changed', -amount)
    },
  },
})

export const transfer = defineWorkflow('transfer', async (flow, { from, to, amount }: Transfer) => {
  await flow.step('screen', () => sleep(randomInt(200, 600)))
  await flow.transact(
    'pay',
    [
      [wallet, from],
      [wallet, to],
    ],
    async (payer, payee) => {
      await payer.ask('debit', amount)
      await payee.ask('credit', amount)
    },
  )
})

/** Half of the transfers come from one caller, who therefore stands out on the overview. */
export async function startTransfer(node: Pick<Node, 'entity'>): Promise<void> {
  isBroken = await node.entity(release, 'bank').ask('get')
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel has no origin
  threads.postMessage(isBroken)
  const from = randomInt(2) === 0 ? 'payroll' : `customer-${randomInt(wallets)}`
  const input = { from, to: `merchant-${randomInt(10)}`, amount: randomInt(1, 4) }
  await node.entity(transfer, randomUUID().slice(0, 8)).ask('start', input, { metadata: { caller: from } })
}
