// Transfers scenario: HTTP clients retry against three busy accounts while nodes are killed.
import { defineScenario } from 'troupe/testing'
import { workflowResult } from 'troupe'
import { account, transfer } from './bank.ts'
import type { Stage } from 'troupe/testing'

const accounts = ['ada', 'bob', 'cyd']
const clients = 8
const kills = 4
/** Requests that are acknowledged between two kills, at least. */
const requestsPerKill = 300
const patienceMs = 120_000

interface Ask {
  readonly path: string
  readonly message: string
  readonly payload: unknown
}

/** Sends transfers and deposits, and keeps the books that the accounts must agree with. */
class Clients {
  readonly books = new Map(accounts.map((name) => [name, { balance: 0, entries: 0 }]))
  readonly transfers: string[] = []
  acknowledged = 0
  readonly #stage: Stage
  readonly #deposits: (readonly [key: string, ask: Ask])[] = []
  #count = 0

  constructor(stage: Stage) {
    this.#stage = stage
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const amount = ++this.#count
      const [from = '', to = ''] = [accounts[amount % 3], accounts[(amount + 1) % 3]]
      const key = `request-${amount}`
      this.#book(to, amount)
      if (amount % 2 === 0) {
        const deposit = { path: `account/${to}`, message: 'book', payload: amount }
        await this.#send(key, deposit)
        this.#deposits.push([key, deposit])
      } else {
        this.#book(from, -amount)
        this.transfers.push(key)
        await this.#send(key, { path: `transfer/${key}`, message: 'start', payload: { from, to, amount } })
      }
      this.acknowledged++
    }
  }

  /** As clients do whose first response was lost long ago. */
  async repeatOldDeposits(): Promise<void> {
    for (const [key, deposit] of this.#deposits.slice(0, 200)) await this.#send(key, deposit)
  }

  #book(name: string, amount: number): void {
    const { balance = 0, entries = 0 } = this.books.get(name) ?? {}
    this.books.set(name, { balance: balance + amount, entries: entries + 1 })
  }

  /** Tries one node after another until the request has taken effect. */
  async #send(key: string, ask: Ask): Promise<void> {
    const stage = this.#stage
    let attempt = this.#count
    const isDone = async (): Promise<boolean> => {
      const { url, token } = await stage.service(stage.nodes[attempt++ % stage.nodes.length] ?? '')
      const headers = { authorization: `Bearer ${token}`, 'idempotency-key': key }
      try {
        const response = await fetch(`${url}/api/v1/actors/ask`, {
          method: 'POST',
          headers,
          body: JSON.stringify(ask),
        })
        const { error } = (await response.json()) as { error?: { code: string } }
        return response.ok || error?.code === 'reply-lost'
      } catch {
        // The node was killed.
        return false
      }
    }
    await stage.until(`${key} is acknowledged`, isDone, patienceMs)
  }
}

export const transfers = defineScenario({
  summary: 'Nodes are killed while HTTP clients retry transfers between busy accounts; each is applied once.',
  nodes: 3,
  isDurable: true,
  serves: true,
  modes: ['local'],
  acts: ['kill'],
  load: ['bank.ts'],
  promise: "… transfers and … deposits through 4 kills, 0 accounts differ from the clients' books",

  async play(stage) {
    const load = new Clients(stage)
    const stop = new AbortController()
    await stage.drainOwnNode()
    const sending = Promise.all(Array.from({ length: clients }, () => load.run(stop.signal)))
    try {
      await Promise.race([sending, killNodes(stage, load)])
    } finally {
      stop.abort()
      await sending
    }
    await load.repeatOldDeposits()
    const { node } = stage
    for (const key of load.transfers)
      await workflowResult(node.entity(transfer, key), { timeoutMs: patienceMs })
    let differing = 0
    for (const [name, expected] of load.books) {
      const { balance, entries } = await node
        .entity(account, name)
        .ask('statement', undefined, { retry: true })
      stage.say(
        `${name} has ${balance} in ${entries} entries; expected ${expected.balance} in ${expected.entries}`,
      )
      if (balance !== expected.balance || entries !== expected.entries) differing++
    }
    const { length } = load.transfers
    return `${length} transfers and ${load.acknowledged - length} deposits through ${kills} kills, ${differing} accounts differ from the clients' books`
  },
})

/** Kills the host of each account in turn. */
async function killNodes(stage: Stage, load: Clients): Promise<void> {
  for (let round = 0; round < kills; round++) {
    const goal = load.acknowledged + requestsPerKill
    await stage.until('the clients make progress', () => load.acknowledged >= goal, patienceMs)
    const host = (await stage.node.admin.actor(`account/${accounts[round % 3]}`))?.node
    const victim = stage.nodes.find((name) => name === host) ?? stage.nodes[round % 3] ?? ''
    await stage.kill(victim)
    await stage.start(victim)
  }
}
