// Runs generated messages through crashes and releases, and compares every reader with a plain model.
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { LiveHub } from '../../../node/features/live-views/live-hub.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { downgradeStored } from '../../../runtime/durable/state/downgrade-stored.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { told } from './purse.ts'
import type { Node } from '../../../index.ts'
import type { Step } from './purse.ts'

/** Nodes over one store that outlasts them. */
export interface Store {
  /** Ends the running nodes, without warning if it can, and starts new ones with this module. */
  restart(file: string): Promise<Node[]>
  /** A clean stop would wait for unanswered appends until its timeout. */
  readonly stopsCleanly?: boolean
  /** Lets time pass until the work is done. */
  through<T>(work: Promise<T>): Promise<T>
}

const patiently = { retry: true, timeoutMs: 60_000 } as const
const kinds = ['add', 'add', 'add', 'add', 'send', 'send', 'timer', 'tell', 'wait', 'wait'] as const
const failures = ['refuse', 'crash', 'spoil', 'ask', 'badReply'] as const

export class EntityModel {
  readonly #store: Store
  readonly #type: 'saved' | 'evented'
  readonly #random
  readonly #state: Record<string, any> = { balance: 100 }
  readonly #delivered: number[] = []
  readonly #mayBeTold = new Set<number>()
  #nodes: Node[] = []
  #release = 0
  #definitions
  #lastId = 0

  constructor(store: Store, type: 'saved' | 'evented', seed: number) {
    this.#store = store
    this.#type = type
    this.#random = seededRandom(seed + Number(process.env['TEST_SEED'] ?? 0))
    told.clear()
  }

  /** @param crashes how many records, counted from 1, get a crash before them and one after them */
  async run(crashes: number) {
    await this.#restart(0)
    for (let count = 0; count < 6; count++)
      await this.#store.through(this.#purse.ask('add', 1, { timeoutMs: 60_000 }))
    // A new field goes through all events, and starts at its default in a saved state.
    Object.assign(this.#state, { balance: 106, moves: this.#type === 'evented' ? 6 : 0 })
    await this.#restart(1)
    await this.#store.through(this.#check())
    await this.#batch([[['add', 1]]])
    for (let record = 1; record <= crashes; record++)
      for (const isKept of [false, true]) await this.#batch(this.#programs(crashes), { record, isKept })
    await this.#restart(2)
    this.#state['tier'] = 'a'
    await this.#batch(this.#programs(40))
    await this.#store.through(this.#rollBack())
    await this.#restart(1)
    delete this.#state['tier']
    await this.#store.through(this.#check())
  }

  get #purse() {
    return this.#nodes[0]!.entity(this.#definitions[this.#type], 'a') as any
  }

  get #owner() {
    return this.#nodes.find((node) => node.runtime.cellAt(`${this.#type}/a`) !== undefined)!
  }

  async #restart(release: number) {
    const url = new URL(`release-${release}.ts`, import.meta.url)
    this.#release = release
    this.#definitions = await import(url.href)
    this.#nodes = await this.#store.restart(fileURLToPath(url))
    for (const node of this.#nodes)
      for (const name of [this.#type, 'sink']) node.entities(this.#definitions[name])
  }

  /** Programs of which this many succeed. */
  #programs(successes: number): Step[][] {
    const pick = (list) => list[this.#random.integer(list.length)]
    const steps = () =>
      Array.from({ length: 1 + this.#random.integer(4) }, () => [pick(kinds), ++this.#lastId])
    // The `ask` fails because it follows a change, which may come after anything else.
    const failing = () => [...steps(), ['add', 1], [pick(failures)], ...steps()]
    return Array.from({ length: successes }).flatMap(() =>
      this.#random.integer(2) === 0
        ? [failing(), steps()]
        : [[['ask'], ...steps()].slice(this.#random.integer(2))],
    ) as Step[][]
  }

  /** Sends all at once, so that they run ahead of the journal. After the crash, all are sent again with their keys. */
  async #batch(programs: Step[][], crash?: { record: number; isKept: boolean }) {
    const keys = programs.map(() => `k${++this.#lastId}`)
    const send = () =>
      programs.map((steps, index) =>
        this.#purse
          .ask('run', steps, { idempotencyKey: keys[index], timeoutMs: 60_000 })
          .catch(() => 'failed'),
      )
    const expected = programs.map((steps) => this.#apply(steps))
    await this.#store.through(this.#purse.ask('get', undefined, patiently))
    if (crash !== undefined) {
      const { crashed, refuse } = this.#cutJournal(crash)
      const early: unknown[] = []
      for (const [index, reply] of send().entries()) void reply.then((value) => (early[index] = value))
      await this.#store.through(crashed)
      early.forEach((reply, index) => expect(reply).toBe(expected[index]))
      this.#purse.kill()
      if (this.#store.stopsCleanly) refuse()
      await this.#restart(this.#release)
      const { balance } = await this.#store.through<any>(this.#purse.ask('get', undefined, patiently))
      const acknowledged = early.findLastIndex((reply) => typeof reply === 'number')
      expect([this.#checkedBalance, ...expected].slice(acknowledged + 1)).toContain(balance)
    }
    expect(await this.#store.through(Promise.all(send()))).toEqual(expected)
    await this.#store.through(this.#check())
  }

  #checkedBalance = 0

  /** From that record on, the journal answers nothing, until `refuse` fails those appends. */
  #cutJournal({ record, isKept }) {
    const { journal } = this.#owner.runtime.host.durability!
    const append = journal.append.bind(journal)
    const { promise, resolve } = Promise.withResolvers<void>()
    const refusal = Promise.withResolvers<Fault>()
    let count = 0
    let stored = Promise.resolve()
    journal.append = (given, done, written) => {
      if (given.id !== `${this.#type}/a`) return append(given, done, written)
      if (given.kind !== 'snapshot') count++
      const isAnswered = count < record
      if (isAnswered || (count === record && isKept))
        stored = new Promise((ended) =>
          append(given, (fault) => ended(isAnswered ? done(fault) : undefined), written),
        )
      const fail = (fault: Fault) => done(fault)
      if (!isAnswered) void refusal.promise.then(fail)
      if (count === record) void stored.then(resolve)
    }
    const fault = new Fault('journal-failed', 'The journal was cut', { outcome: 'unknown' })
    return { crashed: promise, refuse: () => refusal.resolve(fault) }
  }

  #apply(steps: Step[]) {
    if (steps.some(([step], index) => index > 0 && failures.includes(step as never))) return 'failed'
    for (const [step, value] of steps) {
      if (step === 'add')
        Object.assign(this.#state, {
          balance: this.#state['balance'] + value,
          moves: this.#state['moves'] + 1,
        })
      if (step === 'send' || step === 'timer') this.#delivered.push(value)
      if (step === 'tell') this.#mayBeTold.add(value)
    }
    return this.#state['balance']
  }

  async #check() {
    const node = this.#nodes.at(-1)!
    const [definition, path] = [this.#definitions[this.#type], `${this.#type}/a`]
    this.#checkedBalance = this.#state['balance']
    // These two come first, since they do not activate the entity.
    expect((await node.query(definition, { timeoutMs: 60_000 })).rows).toEqual([
      { key: 'a', fields: this.#state },
    ])
    expect(await watched(node, { definition, key: 'a', path })).toEqual(this.#state)
    expect(await this.#purse.ask('get', undefined, patiently)).toEqual(this.#state)
    const received = () =>
      (node.entity(this.#definitions.sink, this.#type) as any).ask('get', undefined, patiently)
    while ((await received()).length < this.#delivered.length) await pause(node.runtime.host.clock, 20)
    expect((await received()).toSorted((a, b) => a - b)).toEqual(this.#delivered)
    expect(told.difference(this.#mayBeTold)).toEqual(new Set())
    const { durable } = this.#owner.runtime.cellAt(path)!.extras
    const past = await this.#owner.apps.call<any>('state', { actor: path, at: durable!.seq })
    expect(past.state).toEqual(this.#state)
  }

  async #rollBack() {
    const { host } = this.#owner.runtime
    const actor = { id: `${this.#type}/a`, definition: this.#definitions[this.#type], args: ['a'] }
    // An entity with unacknowledged messages would be activated again.
    while (host.cellAt(actor.id)?.extras.durable?.isQuiet === false) await pause(host.clock, 50)
    await downgradeStored(host, host.durability!, actor, 1)
  }
}

async function watched(node: Node, entity) {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const send = (frame: string) => (resolve(frame), true)
  const watch = new LiveHub(node).watchView(entity, { viewer: {} as never, send, stalled() {}, fail: reject })
  const frame = await promise.finally(() => watch.end())
  return JSON.parse(`{${frame}}`).patch[1]
}
