// Searches for a linearization of the operations on one key.
import type { LinearModel, Operation } from './model.ts'

export type SearchResult = 'linear' | 'exhausted' | { readonly reason: string }

/** A call that has to be put in order. */
interface Pending<Call, Reply> {
  readonly operation: Operation<Call, Reply>
  readonly returned: number
  /** Index among completed calls, in invocation order. */
  readonly index: number
}

/** A call that may come next, and the state after it; `guess` is the number of a call of unknown outcome, else -1. */
interface Step<State, Call, Reply> {
  readonly pending: Pending<Call, Reply> | undefined
  readonly guess: number
  readonly after: State
}

/** A search state and its untried steps. */
interface Frame<State, Call, Reply> {
  readonly state: State
  readonly steps: Step<State, Call, Reply>[]
  /** The step that led here; undefined at the start. */
  readonly by: Step<State, Call, Reply> | undefined
}

/** Wing and Gong's depth-first search with Lowe's memoization. Tries calls in return order. */
export class LinearSearch<State, Call, Reply> {
  readonly #model: LinearModel<State, Call, Reply>
  readonly #stepsMax: number
  /** By the time they were invoked. */
  readonly #calls: readonly Pending<Call, Reply>[]
  readonly #infos: readonly Operation<Call, Reply>[]
  readonly #done: boolean[]
  #doneCount = 0
  /** The first call not yet linearized. */
  #first = 0
  readonly #guessed = new Set<number>()
  /** For each set of calls and state the guesses that it was reached with. */
  readonly #seen = new Map<string, (readonly number[])[]>()
  #deepest = -1
  #stuck = ''
  steps = 0

  constructor(
    model: LinearModel<State, Call, Reply>,
    operations: readonly Operation<Call, Reply>[],
    stepsMax: number,
  ) {
    this.#model = model
    this.#stepsMax = stepsMax
    const sorted = operations.toSorted((a, b) => a.invoked - b.invoked)
    this.#infos = sorted.filter(({ outcome }) => outcome === 'info')
    this.#calls = sorted
      .filter(({ outcome }) => outcome === 'ok')
      .map((operation, index) => ({ operation, index, returned: operation.returned ?? Infinity }))
    this.#done = this.#calls.map(() => false)
  }

  run(): SearchResult {
    const stack: Frame<State, Call, Reply>[] = [this.#frame(this.#model.start, undefined)]
    for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
      if (this.#doneCount === this.#calls.length) return 'linear'
      if (this.steps > this.#stepsMax) return 'exhausted'
      const step = frame.steps.pop()
      if (step === undefined) {
        stack.pop()
        if (frame.by !== undefined) this.#mark(frame.by, false)
        continue
      }
      this.#mark(step, true)
      if (this.#isNew(step.after)) stack.push(this.#frame(step.after, step))
      else this.#mark(step, false)
    }
    return { reason: this.#stuck }
  }

  /** The candidate steps in a state, the likeliest last. */
  #frame(state: State, by: Step<State, Call, Reply> | undefined): Frame<State, Call, Reply> {
    const window = this.#window()
    const steps: Step<State, Call, Reply>[] = []
    const name = this.#model.nameOf(state)
    for (const pending of window) {
      this.steps++
      const { call, reply } = pending.operation
      const after = this.#model.step(state, call, reply)
      if (after === undefined) continue
      const step = { pending, guess: -1, after }
      // A read-only call can be linearized immediately without excluding any order.
      if (this.#model.isLook(call, reply) && this.#model.nameOf(after) === name)
        return { state, steps: [step], by }
      steps.push(step)
    }
    const [first] = window
    if (steps.length === 0 && first !== undefined) this.#note(first, name)
    steps.reverse()
    const guesses = this.#guesses(state, first?.returned ?? Infinity)
    return { state, steps: [...guesses, ...steps], by }
  }

  /** Calls that may come next, since none has returned before they were invoked; those that returned first come first. */
  #window(): Pending<Call, Reply>[] {
    const window: Pending<Call, Reply>[] = []
    let firstReturn = Infinity
    for (let index = this.#first; index < this.#calls.length; index++) {
      const pending = this.#calls[index]
      if (pending === undefined || pending.operation.invoked > firstReturn) break
      if (this.#done[index] === true) continue
      window.push(pending)
      firstReturn = Math.min(firstReturn, pending.returned)
    }
    return window.toSorted((a, b) => a.returned - b.returned)
  }

  /** State-changing calls of unknown outcome. Tried last, since most need not have happened. */
  #guesses(state: State, until: number): Step<State, Call, Reply>[] {
    const steps: Step<State, Call, Reply>[] = []
    for (const [guess, { invoked, call }] of this.#infos.entries()) {
      if (invoked > until) break
      if (this.#guessed.has(guess)) continue
      this.steps++
      const after = this.#model.step(state, call, undefined)
      if (after === undefined || this.#model.nameOf(after) === this.#model.nameOf(state)) continue
      steps.push({ pending: undefined, guess, after })
    }
    return steps
  }

  #mark({ pending, guess }: Step<State, Call, Reply>, isDone: boolean): void {
    if (pending === undefined) {
      if (isDone) this.#guessed.add(guess)
      else this.#guessed.delete(guess)
      return
    }
    this.#done[pending.index] = isDone
    this.#doneCount += isDone ? 1 : -1
    this.#first = Math.min(this.#first, pending.index)
    while (this.#done[this.#first] === true) this.#first++
  }

  /** The linearized calls are a prefix plus a few more, which gives a short, exact cache key. */
  #isNew(state: State): boolean {
    let key = `${this.#first}`
    for (let index = this.#first + 1, beyond = this.#doneCount - this.#first; beyond > 0; index++) {
      if (this.#done[index] !== true) continue
      key += `,${index}`
      beyond--
    }
    key += `=${this.#model.nameOf(state)}`
    const before = this.#seen.get(key)
    if (before === undefined) this.#seen.set(key, [[...this.#guessed]])
    // An earlier visit with a subset of these guesses covers this one, since guesses can be made later.
    else if (before.some((fewer) => fewer.every((guess) => this.#guessed.has(guess)))) return false
    else before.push([...this.#guessed])
    return true
  }

  /** Records where the longest partial order failed. */
  #note({ operation }: Pending<Call, Reply>, state: string): void {
    if (this.#doneCount <= this.#deepest) return
    this.#deepest = this.#doneCount
    const { client, call, reply, invoked, returned } = operation
    this.#stuck =
      `${client} called ${shown(call)} from ${invoked} to ${returned} and got ${shown(reply)}, ` +
      `which nothing explains after ${this.#doneCount} calls in the state ${state}`
  }
}

function shown(value: unknown): string {
  return JSON.stringify(value) ?? String(value)
}
