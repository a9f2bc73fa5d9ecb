// Asks an actor in a closed loop and records the longest latency: a move's pause plus one round trip.
import type { Ref } from 'troupe'

export class Caller {
  readonly #ref: Ref<{ call(): number }>
  readonly #ended: Promise<void>
  #answered: PromiseWithResolvers<void> = Promise.withResolvers()
  #isOn = true
  longestMs = 0

  constructor(ref: Ref<{ call(): number }>) {
    this.#ref = ref
    this.#ended = this.#run()
  }

  /** Resolves at the next answer. */
  answered(): Promise<void> {
    return Promise.race([this.#answered.promise, this.#ended])
  }

  async stop(): Promise<void> {
    this.#isOn = false
    await this.#ended
  }

  async #run(): Promise<void> {
    while (this.#isOn) {
      const sentMs = performance.now()
      await this.#ref.ask('call')
      this.longestMs = Math.max(this.longestMs, performance.now() - sentMs)
      this.#answered.resolve()
      this.#answered = Promise.withResolvers()
    }
  }
}
