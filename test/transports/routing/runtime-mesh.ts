// Fixture: fully connected runtimes with a directory that the test controls.
import { defineActor } from 'troupe'
import { detached } from '../../../runtime/cell/cell-flags.ts'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { memoryWires } from '../../../transports/memory/memory-wire.ts'
import { findInAncestors } from '../../../runtime/contracts/path.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { Runtime } from '../../../runtime/runtime.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { Endpoint } from '../../../node/hosting/threads/endpoint.ts'
import { SupervisionTree } from '../../../supervisors/tree.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { MemoryWireOptions } from '../../../transports/memory/memory-direction.ts'
import type { Wire } from '../../../runtime/contracts/wire.ts'

/** Records its messages and reports their count. */
export const recorder: object = defineActor('recorder', {
  state: (log: unknown[]) => ({ log }),
  on: {
    note(self, payload: unknown) {
      self.state.log.push(payload)
    },
    count(self) {
      return self.state.log.length
    },
  },
})

export class RuntimeMesh {
  readonly clock: ManualClock = new ManualClock()
  readonly endpoints: Endpoint[] = []
  /** The home of each root. */
  readonly homes: Map<string, Home> = new Map()
  /** Paths that were looked up. */
  readonly questions: string[] = []
  readonly #wires = new Map<string, Wire>()
  /** Delayed lookup responses. */
  #answers: (() => void)[] | undefined = undefined

  constructor(count: number, options: MemoryWireOptions = {}) {
    for (let thread = 0; thread < count; thread++) this.#open(thread, options)
  }

  /** A runtime's view of a root's home; the same everywhere unless overridden. */
  homeFor(_thread: number, path: string): Home | undefined {
    return findInAncestors(path, (top) => this.homes.get(top))
  }

  endpoint(thread: number): Endpoint {
    return this.endpoints[thread]!
  }

  /** The first runtime's end of the wire. */
  wire(one: number, other: number): Wire {
    return this.#wires.get(`${one} ${other}`)!
  }

  /** Spawns and registers a recorder; `log` holds its messages. */
  async root(thread: number, path: string, log: unknown[] = []): Promise<unknown[]> {
    await this.spawn(thread, path, recorder, [log])
    return log
  }

  async spawn(
    thread: number,
    path: string,
    definition: object,
    args: readonly unknown[] = [],
  ): Promise<LocalRef> {
    const home = { top: path, thread, epoch: (this.homes.get(path)?.epoch ?? 0) + 1 }
    this.homes.set(path, home)
    const ref = await this.endpoint(thread).runtime.spawn({ definition, options: path, args })
    this.endpoint(thread).router.host(home)
    return ref
  }

  ref(thread: number, path: string): LocalRef {
    return refAt(this.endpoint(thread).runtime.host, path)
  }

  /** Reasons and payloads of the dead letters of a runtime. */
  dead(thread: number): { readonly reason: string; readonly name: string }[] {
    const letters = this.endpoint(thread).runtime.host.deadLetters.list()
    return letters.map(({ reason, envelope }) => ({ reason, name: envelope.name }))
  }

  /** Delays all further lookup responses. */
  holdAnswers(): void {
    this.#answers = []
  }

  giveAnswers(): void {
    const answers = this.#answers ?? []
    this.#answers = undefined
    for (const answer of answers) answer()
  }

  /** Detaches a root as a move does, so that its messages are returned. */
  leave(from: number, path: string): void {
    const { runtime, router } = this.endpoint(from)
    const cell = runtime.cellAt(path)!
    router.local.delete(path)
    cell.flags |= detached
    runtime.host.registry.delete(path)
    cell.parent!.unlink(cell)
  }

  /** Attaches the root at its new home. */
  async come(to: number, path: string, log: unknown[]): Promise<Home> {
    await this.root(to, path, log)
    const home = this.homes.get(path)!
    return home
  }

  async settle(): Promise<void> {
    await this.clock.settle()
  }

  #open(thread: number, options: MemoryWireOptions): void {
    const random = seededRandom(thread + 1)
    const runtime = new Runtime({
      name: 'yard',
      clock: this.clock,
      random,
      supervision: new SupervisionTree(),
      thread,
    })
    const endpoint = new Endpoint({
      thread,
      runtime,
      resolver: {
        resolve: (path, answer) => this.#resolve(thread, path, answer),
        watch: () => () => undefined,
        ended: () => undefined,
      },
      rpc: {
        call: (_link, verb, input) => {
          if (verb === 'echo') return input
          throw new Error(`cannot ${verb}`)
        },
        control: () => undefined,
      },
    })
    for (const other of this.endpoints) {
      const [one, two] = memoryWires(this.clock, options)
      this.#wires.set(`${other.thread} ${thread}`, one)
      this.#wires.set(`${thread} ${other.thread}`, two)
      other.link(thread, one)
      endpoint.link(other.thread, two)
    }
    this.endpoints.push(endpoint)
  }

  #resolve(thread: number, path: string, answer: (home: Home | undefined) => void): void {
    this.questions.push(path)
    const say = (): void => answer(this.homeFor(thread, path))
    if (this.#answers === undefined) say()
    else this.#answers.push(say)
  }
}
