// An actor that records its activity, to detect concurrent incarnations of one name.
import { defineActor } from 'troupe'
import type { Exit, Ref, Self } from 'troupe'

/** One recorded action. */
export interface Act {
  readonly path: string
  /** Unique across all incarnations of all actors. */
  readonly life: number
  /** Actions in this incarnation's state, including this one. */
  readonly count: number
  readonly atMs: number
  readonly id: string
}

/** A timer set by an actor. */
export interface Timing {
  readonly id: string
  readonly path: string
  readonly life: number
  readonly setMs: number
  readonly dueMs: number
  /** Each firing and the incarnation that received it. */
  readonly rings: { readonly life: number; readonly atMs: number }[]
}

/** Observations of actors and clients, shared globally between actor modules. */
export class ActivityLog {
  readonly acts: Act[] = []
  readonly downs: { readonly watcher: string; readonly life: number; readonly path: string }[] = []
  readonly timings = new Map<string, Timing>()
  readonly #nowMs: () => number
  #lives = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
    ;(globalThis as Record<symbol, unknown>)[place] = this
  }

  begin(): number {
    return ++this.#lives
  }

  act(act: Omit<Act, 'atMs'>): void {
    this.acts.push({ ...act, atMs: this.#nowMs() })
  }

  isDue(timing: Pick<Timing, 'id' | 'path' | 'life'>, inMs: number): void {
    const setMs = this.#nowMs()
    this.timings.set(timing.id, { ...timing, setMs, dueMs: setMs + inMs, rings: [] })
  }

  rings(id: string, life: number): void {
    this.timings.get(id)?.rings.push({ life, atMs: this.#nowMs() })
  }

  down(watcher: string, life: number, path: string): void {
    this.downs.push({ watcher, life, path })
  }
}

const place = Symbol.for('test.cluster.ledger')

function ledger(): ActivityLog {
  return (globalThis as Record<symbol, unknown>)[place] as ActivityLog
}

interface State {
  readonly life: number
  acts: number
}

function act({ path, state }: Self<State>, id: string): void {
  ledger().act({ path, life: state.life, count: ++state.acts, id })
}

const handlers = {
  note: act,
  echo(self: Self<State>, id: string) {
    act(self, id)
    return id
  },
  /** Asks another actor. */
  async pass(self: Self<State>, [ref, id]: readonly [Ref, string]): Promise<unknown> {
    act(self, id)
    return await ref.ask('echo', id, { timeoutMs: 1_000 })
  },
  watch(self: Self<State>, ref: Ref) {
    self.watch(ref)
  },
  /** Sets a timer. */
  later(self: Self<State>, [id, inMs]: readonly [string, number]) {
    act(self, id)
    ledger().isDue({ id, path: self.path, life: self.state.life }, inMs)
    self.after(inMs, 'ring', id, { key: id })
  },
  ring({ state }: Self<State>, id: string) {
    ledger().rings(id, state.life)
  },
  crash() {
    throw new TypeError('it stumbled')
  },
}

const spec = {
  state: (): State => ({ life: ledger().begin(), acts: 0 }),
  on: handlers,
  down(self: Self<State>, { path }: Ref, _exit: Exit) {
    ledger().down(self.path, self.state.life, path)
  },
}

export const soul = defineActor('soul', spec)

/** The same with a child, which goes wherever it goes. */
export const parent = defineActor('parent', {
  ...spec,
  started: (self: Self<State>) => void self.spawn(soul, 'child'),
})

/** The same as an entity. */
export const sprite = defineActor('sprite', {
  state: (_key: string): State => spec.state(),
  on: { note: handlers.note, echo: handlers.echo },
})
