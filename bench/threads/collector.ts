// A main-thread actor that collects job results for the measurement loop.
import { defineActor } from 'troupe'
import type { Node, Ref } from 'troupe'
import type { CollectorProtocol } from './actors.ts'

export class Collector {
  readonly ref: Ref<CollectorProtocol>
  readonly #results: ResultBuffer

  private constructor(ref: Ref<CollectorProtocol>, results: ResultBuffer) {
    this.ref = ref
    this.#results = results
  }

  static async at(node: Node): Promise<Collector> {
    const results = new ResultBuffer()
    const definition = defineActor('clerk', {
      on: {
        done(_self, value: number) {
          results.put(value)
        },
      },
    })
    return new Collector(await node.spawn(definition, { name: 'clerk', place: 'main' }), results)
  }

  /** Resolves with the next `count` results. Call it before the first can arrive. */
  collect(count: number): Promise<readonly number[]> {
    return this.#results.filled(count)
  }
}

class ResultBuffer {
  #values: number[] = []
  #wanted = 0
  #filled: PromiseWithResolvers<readonly number[]> = Promise.withResolvers()

  filled(count: number): Promise<readonly number[]> {
    this.#values = []
    this.#wanted = count
    this.#filled = Promise.withResolvers()
    return this.#filled.promise
  }

  put(value: number): void {
    if (this.#values.push(value) === this.#wanted) this.#filled.resolve(this.#values)
  }
}
