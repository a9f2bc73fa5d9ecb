// Property test: moves never lose, duplicate or reorder messages.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { Fault } from '../../../runtime/faults/fault.ts'
import { suspended } from '../../../runtime/cell/cell-flags.ts'
import { MigrationHarness } from './harness.ts'
import type { Ref, Self } from 'troupe'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'

/** Number of random cases; raise it for a longer search. */
const runs = Number(process.env['TEST_RUNS'] ?? 300)

type Doing = 'note' | 'slow' | 'aside' | 'back' | 'crash' | 'forward' | 'askDown' | 'tick' | 'dark' | 'light'

interface Step {
  readonly step: Doing | 'wait' | 'move' | 'abort' | 'late' | 'suspend'
  readonly target: number
  readonly isAsk: boolean
  readonly ms: number
}

interface Letter {
  readonly from: number
  readonly id: number
  readonly ms: number
  readonly kid: Ref | undefined
}

/** Handled messages per actor, in order. Failed ones count; stashed ones count once unstashed. */
interface Ledger {
  readonly heard: Map<string, string[]>
  readonly clock: MigrationHarness['clock']
}

const plans: fc.Arbitrary<readonly (readonly number[])[]> = fc.array(
  fc.array(fc.nat({ max: 2 }), { maxLength: 3 }),
  { minLength: 1, maxLength: 2 },
)

const doings: readonly Doing[] = [
  'note',
  'slow',
  'aside',
  'back',
  'crash',
  'forward',
  'askDown',
  'tick',
  'dark',
  'light',
]

const steps: fc.Arbitrary<readonly Step[]> = fc.array(
  fc.record({
    step: fc.oneof(
      { arbitrary: fc.constantFrom(...doings), weight: 8 },
      { arbitrary: fc.constant('note' as const), weight: 4 },
      { arbitrary: fc.constantFrom('wait' as const, 'suspend' as const), weight: 3 },
      { arbitrary: fc.constantFrom('move' as const, 'abort' as const, 'late' as const), weight: 3 },
    ),
    target: fc.nat({ max: 40 }),
    isAsk: fc.boolean(),
    ms: fc.constantFrom(0, 0, 1, 5, 20, 100),
  }),
  { maxLength: 40, size: 'max' },
)

function actor(ledger: Ledger) {
  const sleep = (ms: number): Promise<void> =>
    new Promise((resolve) => void ledger.clock.alarm(ledger.clock.now() + ms, resolve))
  const mark = (self: Self, { id }: Letter, how = ''): void => {
    const heard = ledger.heard.get(self.path) ?? []
    ledger.heard.set(self.path, heard)
    heard.push(`${id}${how}`)
  }
  const table = {
    note: mark,
    async slow(self: Self, letter: Letter) {
      await sleep(letter.ms)
      mark(self, letter)
    },
    aside(self: Self, letter: Letter) {
      // Stash on the first delivery, handle on the second.
      const state = self.state as { aside: Set<number> }
      if (state.aside.delete(letter.id)) mark(self, letter, 's')
      else {
        state.aside.add(letter.id)
        self.stash()
      }
    },
    back(self: Self, letter: Letter) {
      mark(self, letter)
      self.unstash()
    },
    crash(self: Self, letter: Letter) {
      mark(self, letter)
      // With children it would lose them.
      if (self.children.length === 0) throw new Error('crashed')
    },
    forward(self: Self, letter: Letter) {
      mark(self, letter)
      const [kid] = self.children
      kid?.tell('note', { ...letter, id: letter.id + 0.5 })
    },
    async askDown(self: Self, letter: Letter) {
      mark(self, letter)
      await sleep(letter.ms)
      const [kid] = self.children
      await kid?.ask('note', { ...letter, id: letter.id + 0.5 }, { timeoutMs: 2_000 })
    },
    tick(self: Self, letter: Letter) {
      mark(self, letter)
      self.after(letter.ms, 'note', { ...letter, id: letter.id + 0.25 }, { key: `t${letter.id}` })
    },
    dark: (self: Self, letter: Letter) => {
      mark(self, letter)
      self.become('night')
    },
    light: (self: Self, letter: Letter) => {
      mark(self, letter)
      self.become()
    },
  }
  const plain: unknown = defineActor('planned', {
    state: (grand?: number) => ({ aside: new Set<number>(), grand: grand ?? 0 }),
    supervision: { intensity: 1_000 },
    started: (self) => {
      for (let i = 0; i < self.state.grand; i++) self.spawn(plain as never, `g${i}`)
    },
    on: {
      ...table,
      spawn: (self: Self, [name, grand]: [string, number]): unknown =>
        self.spawn(plain as never, name, ...([grand] as never)),
    },
    behaviours: { night: table },
  })
  return plain
}

class World {
  readonly carrier: MigrationHarness
  readonly ledger: Ledger
  readonly refs: LocalRef[] = []
  /** What was sent to each path, in order. */
  readonly sent = new Map<string, number[]>()
  readonly asks: Promise<unknown>[] = []
  readonly endings = new Map<number, number>()
  #id = 0

  constructor(seed: number) {
    this.carrier = new MigrationHarness(seed)
    this.ledger = { heard: new Map(), clock: this.carrier.clock }
  }

  async build(plan: readonly (readonly number[])[]): Promise<void> {
    const definition = actor(this.ledger)
    for (const [index, kids] of plan.entries()) {
      const root = await this.carrier.spawn(definition, {
        name: `r${index}`,
        backoff: { minMs: 10, maxMs: 30 },
      })
      this.refs.push(root)
      for (const [i, grand] of kids.entries()) {
        await root.ask('spawn', [`k${i}`, grand])
        this.refs.push(this.carrier.a.runtime.find(`r${index}/k${i}`) as LocalRef)
        for (let g = 0; g < grand; g++)
          this.refs.push(this.carrier.a.runtime.find(`r${index}/k${i}/g${g}`) as LocalRef)
      }
    }
  }

  async perform(step: Step): Promise<void> {
    const ref = this.refs[step.target % this.refs.length] as LocalRef
    const root = ref.path.split('/')[0] as string
    if (step.step === 'wait') await this.carrier.clock.advance(step.ms)
    else if (step.step === 'suspend') this.carrier.cell(ref.path).flags |= suspended
    else if (step.step === 'move' || step.step === 'abort' || step.step === 'late')
      await this.#travel(root, step)
    else this.#send(ref, step.step, step)
    this.carrier.books()
  }

  #send(ref: LocalRef, doing: Doing, { isAsk, ms }: Step): void {
    const id = ++this.#id
    const letter = { from: 0, id, ms }
    const sent = this.sent.get(ref.path) ?? []
    this.sent.set(ref.path, sent)
    sent.push(id)
    if (!isAsk) ref.tell(doing, letter)
    else {
      const count = (): void => void this.endings.set(id, (this.endings.get(id) ?? 0) + 1)
      this.asks.push(ref.ask(doing, letter, { timeoutMs: 1_000_000 }).then(count, count))
    }
  }

  async #travel(root: string, { step, ms }: Step): Promise<void> {
    const leaving = this.carrier.leave(root, 50)
    if (step === 'late') this.#send(this.refs[0] as LocalRef, 'note', { step, target: 0, isAsk: true, ms })
    let isSettled = false
    const settled = leaving.catch((fault: unknown) => fault).finally(() => (isSettled = true))
    await this.carrier.clock.advance(ms)
    if (!isSettled) await this.carrier.clock.advance(50)
    const result = await settled
    if (Fault.is(result)) {
      expect(result.code).toBe('move-busy')
      return
    }
    const journey = result as Awaited<typeof leaving>
    this.carrier.books()
    if (step === 'late')
      this.#send(this.refs.at(-1) as LocalRef, 'note', { step, target: 0, isAsk: false, ms })
    if (step === 'abort' && ms % 2 === 0) {
      this.carrier.abort(journey)
      return
    }
    const arrival = this.carrier.arrive(journey)
    this.carrier.books()
    if (step === 'abort') this.carrier.abort(journey, arrival)
    else this.carrier.commit(journey, arrival)
  }

  async end(): Promise<void> {
    const { carrier } = this
    for (const ref of this.refs) carrier.cell(ref.path).unblock(suspended)
    await carrier.clock.advance(5_000)
    // Unstash the remaining messages.
    for (const ref of this.refs) this.#send(ref, 'back', { step: 'back', target: 0, isAsk: true, ms: 0 })
    await carrier.clock.advance(5_000)
    await Promise.all(this.asks)
    for (const { path } of this.refs) this.#check(path)
    for (const count of this.endings.values()) expect(count).toBe(1)
    expect(carrier.books()).toMatchObject({ waiting: 0, refused: 0, actors: this.refs.length })
    const hosts = [carrier.a.runtime.host, carrier.b.runtime.host]
    expect(hosts.map(({ asks, timers, quiescence: pauses }) => [asks.waiting, timers.count, pauses])).toEqual(
      [
        [0, 0, undefined],
        [0, 0, undefined],
      ],
    )
    await carrier.stop()
  }

  /** Each external message is handled once, in order unless stashed. */
  #check(path: string): void {
    const heard = this.ledger.heard.get(path) ?? []
    const outside = heard.filter((entry) => !entry.includes('.'))
    const direct = outside.filter((entry) => !entry.endsWith('s')).map(Number)
    expect(direct).toEqual(direct.toSorted((x, y) => x - y))
    const all = outside.map((entry) => Number.parseInt(entry, 10)).toSorted((x, y) => x - y)
    expect(new Set(heard).size).toBe(heard.length)
    expect(all).toEqual(this.sent.get(path) ?? [])
  }
}

test(
  'a random tree handles each message once and in order across random moves and aborts',
  { timeout: 300_000 },
  async () => {
    const moves = fc.asyncProperty(fc.nat(), plans, steps, async (seed, plan, todo) => {
      const world = new World(seed)
      await world.build(plan)
      for (const step of todo) await world.perform(step)
      await world.end()
    })
    await fc.assert(moves, { numRuns: runs })
  },
)
