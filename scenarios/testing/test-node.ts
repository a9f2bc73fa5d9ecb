// A node with a manual clock, and with seeded randomness and scheduling.
import { Node } from '../../node/node.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { runThread } from '../../node/worker-thread.ts'
import { MemoryJournal } from '../../node/journal/memory-journal.ts'
import { ManualClock } from './manual-clock.ts'
import { MemoryThreads } from './memory-threads.ts'
import { Probe } from './probe.ts'
import { preload } from './preload.ts'
import { skipUntilEnded } from './skip-time.ts'
import type { WorkflowStatus } from '../../node/features/workflows/types.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { Definition, DefinitionProtocol, Ref } from '../../runtime/definitions/actor.ts'
import type { NodeContracts, NodeOptions } from '../../node/node-options.ts'
import type { RootHost } from '../../node/hosting/root-host.ts'
import type { Lane } from '../../runtime/contracts/wire.ts'

/** Clock steps per instant; an ask, a timer or 32 messages take one. Detects livelocks within seconds. */
const stepsMax = 300_000
/** Shutdown timeout: one hour of virtual time. */
const endMsMax = 3_600_000
/** Counter discrepancies listed in a fault. */
const differencesShownMax = 10

export interface TestNodeOptions extends Omit<NodeOptions, 'journal'> {
  /** Seeds randomness and scheduling; the same seed gives the same run. Default 1. */
  readonly seed?: string | number
  /** Frame latency between threads, in virtual milliseconds. Default: none. */
  readonly delayMs?: (lane: Lane) => number
  /** Called at each move step, on any thread. */
  readonly failpoint?: NodeContracts['failpoint']
  /** Called with each worker thread's root host before it receives anything. */
  readonly opened?: (rootHost: RootHost) => void
  /** Default: a new memory journal. Reusing another node's journal simulates a restart after a crash. */
  readonly journal?: Journal
  /** @internal */
  readonly visitPolicy?: NodeContracts['visitPolicy']
}

/** A drop-in Node for tests. Time moves only through `advance` or a waiting expectation; messages take no time. */
export class TestNode extends Node {
  readonly clock: ManualClock
  /** The simulated worker threads, with `freeze`, `thaw` and `kill`. Ids are never reused. */
  readonly threads: MemoryThreads
  /** The root host of each worker thread, including lost ones. */
  readonly residents: ReadonlyMap<number, RootHost>
  readonly #probes: Probe[] = []

  /** @param options see `startTestNode`, which also loads the files */
  constructor(options: TestNodeOptions = {}) {
    const { seed = 1, strict = true, delayMs, failpoint, opened, journal, visitPolicy, ...others } = options
    preload()
    const clock = new ManualClock({ stepsMax })
    if (journal instanceof MemoryJournal) journal.reboot(clock)
    const random = seededRandom(seed)
    const residents = new Map<number, RootHost>()
    const failing = failpoint === undefined ? {} : { failpoint }
    const threads: MemoryThreads = new MemoryThreads({
      clock,
      random: random.fork('threads'),
      ...(delayMs === undefined ? {} : { wires: { delayMs } }),
      run: (inside, contracts) =>
        runThread(inside, {
          ...contracts,
          ...failing,
          shuffle: contracts.random.fork('order'),
          // Simulated threads share the node's loaded modules.
          definitions: this.definitions,
          opened: (rootHost) => {
            residents.set(inside.request.id, rootHost)
            opened?.(rootHost)
          },
        }),
    })
    const chance = { random: random.fork('chance'), shuffle: random.fork('order') }
    super(
      { ...others, strict },
      { clock, ...chance, threads, journal: journal ?? new MemoryJournal(clock), ...failing, visitPolicy },
    )
    this.clock = clock
    this.threads = threads
    this.residents = residents
  }

  /** Crashes a worker thread like an uncaught exception. Its roots restart on another thread. */
  killThread(slot: number): void {
    const member = this.coordinator?.workerPool.inSlot(slot)
    invariant(member !== undefined, 'Cannot kill a thread that the node does not have')
    this.threads.kill(member.id)
  }

  /**
   * Advances time, running each alarm and the work it causes.
   * @param ms from 0 up
   * @throws {Fault} `clock-busy` the work does not end
   */
  advance(ms: number): Promise<void> {
    return this.clock.advance(ms)
  }

  /**
   * Returns the result of a workflow run, and skips the time of its sleeps, retry delays and timeouts.
   * @throws {Fault} the run's fault · `workflow-pending` it is paused, or waits for a signal without a timeout
   */
  async workflowResult<
    P extends { ended(): WorkflowStatus } & Record<keyof P, (...payload: never[]) => unknown>,
  >(run: Ref<P>): Promise<ReturnType<P['ended']> extends WorkflowStatus<infer R> ? R : never> {
    const { result, fault } = await skipUntilEnded(run, this.clock)
    if (fault !== undefined) throw Fault.from(fault)
    return result as never
  }

  /** Runs all pending work without advancing time. @throws {Fault} `clock-busy` */
  settle(): Promise<void> {
    return this.clock.settle()
  }

  /**
   * Spawns a probe: a root actor whose messages the test consumes.
   * @param of a definition that supplies the probe's types; its code does not run
   * @param name the path; generated if omitted, such as `local/probe$1`
   * @returns a probe that stops with the node
   * @throws {Fault} `name-invalid` `name-taken` `actor-stopped`
   * @example
   * const probe = node.probe()
   * bank.tell('report', probe.ref)
   * await probe.expectMessage('balance', 5)
   */
  probe(name?: string): Probe
  probe<A extends unknown[], S, H, B>(
    of: Definition<A, S, H, B>,
    name?: string,
  ): Probe<DefinitionProtocol<H, B>>
  probe(of?: Definition | string, name?: string): Probe {
    const probe = new Probe(this.clock, this.runtime.guardian, typeof of === 'string' ? of : name)
    this.#probes.push(probe)
    return probe
  }

  /** Also rejects asks that probes consumed but did not answer. Shutdown timeouts need `advance`. */
  override stop(): Promise<void> {
    for (const probe of this.#probes) probe.release()
    return super.stop()
  }

  /**
   * Stops the node, advancing time as needed, and audits the message counters.
   * @throws {Fault} `books-unbalanced` a message is unaccounted for, or an ask has not settled
   * @throws {Fault} `node-unstoppable` an actor did not end within an hour of the node's time
   */
  override async [Symbol.asyncDispose](): Promise<void> {
    await this.settle()
    this.#checkCounters(this.#runtimes().flatMap((runtime) => runtime.audit().differences))
    const runtimes = this.#runtimes()
    await this.#end()
    const { asks } = this.runtime.host
    const open = asks.waiting === 0 ? [] : [`asks: ${asks.waiting} of ${asks.opened} have had no ending`]
    this.#checkCounters([...runtimes.flatMap((runtime) => runtime.audit().differences), ...open])
  }

  /** The runtimes of the main thread and the live workers. */
  #runtimes(): Runtime[] {
    const alive = this.threads.alive.flatMap((id) => this.residents.get(id)?.endpoint.runtime ?? [])
    return [this.runtime, ...alive]
  }

  /** Starts the worker threads, and moves the time as far as that needs. */
  override openThreads(): Promise<void> {
    return this.#through(super.openThreads())
  }

  #end(): Promise<void> {
    return this.#through(this.stop())
  }

  /** Advances alarm by alarm until the work completes. */
  async #through(work: Promise<void>): Promise<void> {
    let isOver = false
    const over = work.finally(() => {
      isOver = true
    })
    // Awaited below, after the time has been moved.
    over.catch(() => undefined)
    await this.settle()
    const lastMs = this.clock.now() + endMsMax
    while (!isOver) {
      const nextMs = this.clock.nextAlarmMs
      if (nextMs > lastMs) throw unstoppable(this)
      await this.advance(Math.max(0, nextMs - this.clock.now()))
    }
    await over
  }

  #checkCounters(differences: readonly string[]): void {
    if (differences.length === 0) return
    throw new Fault('books-unbalanced', `Cannot close node "${this.name}": ${differences[0]}`, {
      hint: 'Report this as a bug of the runtime, with the seed and the program that shows it.',
      details: { differences: differences.slice(0, differencesShownMax), count: differences.length },
    })
  }
}

function unstoppable(node: TestNode): Fault {
  const paths = [...node.runtime.cells()].map((cell) => cell.path).slice(0, differencesShownMax)
  return new Fault(
    'node-unstoppable',
    `Cannot close node "${node.name}": "${paths.join('", "')}" did not end`,
    {
      hint: 'Give the actor a finite shutdownMs, or end what its handler waits for.',
      details: { paths },
    },
  )
}

/**
 * Starts a test node. Dispose it with `await using` to audit the message counters.
 * @param options those of `startNode`, and a seed; `strict` is on unless it is switched off
 * @throws {Fault} `name-invalid` `file-unloadable` `file-empty` `definition-taken`
 * @example
 * await using node = await startTestNode({ seed: 7 })
 */
export async function startTestNode(options: TestNodeOptions = {}): Promise<TestNode> {
  const node = new TestNode(options)
  // Load sequentially, as startNode does, so that name conflicts are deterministic.
  node.definitions.acceptsCopies = true
  for (const file of options.load ?? []) await node.definitions.load(file)
  if ((options.apps?.length ?? 0) > 0) node.requireListedTypes()
  await node.apps.prepare()
  if (options.threads !== undefined) await node.openThreads()
  await node.apps.start()
  node.listedTypes?.enforce(node.entityManager.register.names)
  return node
}
