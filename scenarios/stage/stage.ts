// The API of a scenario script: nodes, node operations and time, identical in every mode.
import { Fault } from '../../runtime/faults/fault.ts'
import { checkActs, checkKnown } from './environment.ts'
import { applyPauses, checkDisruption } from '../chaos/attach/pauses.ts'
import { pause } from '../../runtime/time/pause.ts'
import { SteadyState } from './steady-state.ts'
import type { Disruption } from '../chaos/attach/pauses.ts'
import type { Act, Mode, Environment, FaultOptions, FaultReport, ServiceAddress } from './environment.ts'
import type { Node } from '../../node/node.ts'
import type { Experiment } from './experiment.ts'

/** Polling interval of `until`. */
const pollIntervalMs = 25
/** Default timeout of `until`, in milliseconds. */
export const patienceMsDefault = 30_000
/** Lines of one scenario. */
export const linesMax = 10_000

/** An output line with its time since the scenario started. */
export interface SaidLine {
  readonly atMs: number
  readonly text: string
}

/** Present if the scenario declares `faults`. @internal */
export interface FaultInjector {
  readonly faults: readonly string[]
  run(
    experiment: Omit<Experiment, 'random' | 'mode'>,
    name: string,
    options: FaultOptions,
  ): Promise<FaultReport>
}

export class Stage {
  readonly mode: Mode
  readonly lines: SaidLine[] = []
  readonly #environment: Environment
  readonly #acts: readonly Act[]
  readonly #allowsChaos: boolean
  readonly #onLine: (line: SaidLine) => void
  readonly #startMs: number
  readonly #steadyStates: SteadyState[] = []
  readonly #injector: FaultInjector | undefined

  constructor(
    environment: Environment,
    {
      mode,
      acts,
      allowsChaos = false,
      said,
      injector,
    }: {
      mode: Mode
      acts: readonly Act[]
      allowsChaos?: boolean
      said: (line: SaidLine) => void
      injector?: FaultInjector | undefined
    },
  ) {
    this.mode = mode
    this.#environment = environment
    this.#acts = acts
    this.#allowsChaos = allowsChaos
    this.#onLine = said
    this.#injector = injector
    this.#startMs = environment.clock.now()
  }

  /** The node that runs the script. */
  get node(): Node {
    return this.#environment.node
  }

  /** The names of the other nodes. */
  get nodes(): readonly string[] {
    return this.#environment.names
  }

  /** Milliseconds since the scenario started. */
  get nowMs(): number {
    return this.#environment.clock.now() - this.#startMs
  }

  /** Adds a line to the timeline. */
  say(text: string): void {
    if (this.lines.length >= linesMax) throw tooManyLines()
    const line = { atMs: this.nowMs, text }
    this.lines.push(line)
    this.#onLine(line)
  }

  async wait(ms: number): Promise<void> {
    await pause(this.#environment.clock, ms)
  }

  /**
   * Polls until a condition holds. An attempt that throws a Fault is retried.
   * @param what describes the condition in the timeout message
   * @throws {Fault} `scenario-stuck`
   */
  async until(
    what: string,
    condition: () => boolean | Promise<boolean>,
    withinMs: number = patienceMsDefault,
  ): Promise<void> {
    const lastMs = this.nowMs + withinMs
    let why: unknown
    for (;;) {
      try {
        if (await condition()) return
        why = undefined
      } catch (error) {
        if (!Fault.is(error)) throw error
        why = error
      }
      if (this.nowMs >= lastMs) throw stuck(what, withinMs, why)
      await this.wait(pollIntervalMs)
    }
  }

  /**
   * Runs the test of the scenario's `app`: its setup, its workload beside `disrupt`, and then its check.
   * @param disrupt injects faults, and leaves all nodes running and connected
   * @throws {Fault} `command-failed` the test has failed · `scenario-invalid`
   */
  async testApp(disrupt: () => Promise<unknown>): Promise<void> {
    const problems = await this.#environment.testApp?.(disrupt)
    if (problems === undefined)
      throw new Fault('scenario-invalid', 'Cannot test an app: the scenario names none', {
        hint: "Add app: './app.test.ts' to the scenario.",
      })
    if (problems.length > 0)
      throw new Fault(
        'command-failed',
        `The app's test has failed: ${problems.slice(0, 5).join('; ').replaceAll(/\s+/g, ' ')}`,
        {
          hint: 'Run it with simulateApp, which also shows a timeline.',
        },
      )
    this.say("the app's test has passed")
  }

  /**
   * Declares a steady state, which every later `fault` probes before, during and after its disruption.
   * @param probe an outage lasts while it returns false, throws a Fault or does not answer; any other error fails the scenario
   * @param options.withinMs the longest outage that is allowed; default 30,000
   */
  steady(
    what: string,
    probe: () => unknown,
    { withinMs = patienceMsDefault }: { readonly withinMs?: number } = {},
  ): void {
    this.#steadyStates.push(new SteadyState(what, probe, withinMs, this.#environment.clock))
  }

  /**
   * Injects one of the scenario's `faults`, ends it, and waits until the steady states hold again.
   * @throws {Fault} `command-failed` an outage was too long · `scenario-invalid` `node-unknown`
   */
  async fault(name: string, options: FaultOptions = {}): Promise<FaultReport> {
    if (this.#injector?.faults.includes(name) !== true)
      throw new Fault(
        'scenario-invalid',
        `Cannot inject "${name}": the scenario does not declare this fault`,
        {
          hint: `Add faults: ['${name}'] to the scenario.`,
        },
      )
    const steadyStates = [...this.#steadyStates]
    return await this.#injector.run(
      { environment: this.#environment, steadyStates, say: (text) => this.say(text) },
      name,
      options,
    )
  }

  /** Kills a node, like kill -9. @throws {Fault} `act-impossible` `node-unknown`, like all node operations */
  async kill(name: string): Promise<void> {
    await this.#do('kill', [name], () => this.#environment.kill(name))
    this.say(`${name} is killed`)
  }

  /** Stops a node gracefully, draining its actors first. */
  async stop(name: string): Promise<void> {
    await this.#do('stop', [name], () => this.#environment.stop?.(name))
    this.say(`${name} has stopped`)
  }

  /** Restarts a node and waits until it is up. In attach mode, it waits for the node's host to restart it. */
  async start(name: string): Promise<void> {
    checkActs(this.mode, ['kill'], this.#allowsChaos)
    checkKnown(name, this.nodes)
    await this.#environment.start(name)
    this.say(`${name} is up again`)
  }

  /** The HTTP API of a node, in a scenario with `serves`. @throws {Fault} `service-unavailable` */
  async service(name: string): Promise<ServiceAddress> {
    checkKnown(name, this.nodes)
    const address = await this.#environment.service?.(name)
    if (address !== undefined) return address
    throw new Fault('service-unavailable', `Cannot reach the HTTP API of "${name}": it is not serving`, {
      hint: 'Give the scenario "serves: true", run it with --mode local, and start the node.',
    })
  }

  /** Makes the script's node, which is never disrupted, neither an owner nor a mirror of any records. */
  async drainOwnNode(withinMs: number = 120_000): Promise<void> {
    const { cluster } = this.node
    if (cluster === undefined || cluster.visit !== undefined) return
    const isDrained = async (): Promise<boolean> => {
      await cluster.drain(cluster.member)
      return [...cluster.facts.members()].every(({ mirrors }) => !mirrors.includes(cluster.member))
    }
    await this.until('the script stores no records', isDrained, withinMs)
  }

  /** Pauses a node, like SIGSTOP. */
  async freeze(name: string): Promise<void> {
    await this.#do('freeze', [name], () => this.#environment.freeze?.(name))
    this.say(`${name} is paused`)
  }

  async thaw(name: string): Promise<void> {
    await this.#do('freeze', [name], () => this.#environment.thaw?.(name))
    this.say(`${name} has resumed`)
  }

  /** Pauses a node for up to a minute, and resolves when it runs again. @throws {Fault} `argument-invalid` */
  stall(name: string, lastsMs: number): Promise<void> {
    return this.#disrupt(name, { kind: 'stall', lastsMs })
  }

  /** Lets a node run only a tenth of the time for up to a minute, and resolves afterwards. @throws {Fault} `argument-invalid` */
  slow(name: string, lastsMs: number): Promise<void> {
    return this.#disrupt(name, { kind: 'slow', lastsMs })
  }

  /** Partitions nodes from all others, including the script's node. */
  async cut(...names: readonly string[]): Promise<void> {
    await this.#do('cut', names, () => this.#environment.cut?.(names))
    this.say(`${names.join(' and ')} ${names.length === 1 ? 'is' : 'are'} cut off`)
  }

  /** Cuts the link between two nodes, in addition to earlier cuts. One may be the script's node. */
  async cutLink(one: string, other: string): Promise<void> {
    const names = [one, other].filter((name) => name !== this.node.name)
    await this.#do('cut', names, () => this.#environment.cutLink?.(one, other))
    this.say(`the link between ${one} and ${other} is cut`)
  }

  async heal(): Promise<void> {
    await this.#do('cut', [], () => this.#environment.heal?.())
    this.say('the partition is healed')
  }

  async #disrupt(name: string, disruption: Disruption): Promise<void> {
    const { kind, lastsMs } = disruption
    const environment = this.#environment
    checkDisruption(disruption)
    await this.#do(kind, [name], async () => {
      if (environment.disrupt !== undefined) return await environment.disrupt(name, disruption)
      await applyPauses(disruption, {
        nowMs: () => this.nowMs,
        run: (ms) => this.wait(ms),
        pause: async (ms) => {
          environment.freeze?.(name)
          await this.wait(ms)
          environment.thaw?.(name)
        },
      })
    })
    this.say(`${name} was ${kind === 'stall' ? 'stalled' : 'slowed'} for ${lastsMs} ms`)
  }

  async #do(act: Act, names: readonly string[], run: () => Promise<void> | void): Promise<void> {
    checkActs(this.mode, [act], this.#allowsChaos)
    for (const name of names) checkKnown(name, this.nodes)
    if (!this.#acts.includes(act)) throw undeclared(act)
    await run()
  }
}

function stuck(what: string, withinMs: number, why: unknown): Fault {
  const last = Fault.is(why) ? `; the last attempt failed with ${why.code}: ${why.message}` : ''
  return new Fault('scenario-stuck', `Cannot continue: ${what} did not happen within ${withinMs} ms${last}`, {
    hint: 'Check the timeline and inspect the nodes with the console.',
  })
}

function undeclared(act: Act): Fault {
  return new Fault('scenario-invalid', `Cannot ${act} a node: the scenario does not declare this operation`, {
    hint: `Add acts: ['${act}'] to the scenario.`,
  })
}

function tooManyLines(): Fault {
  return new Fault('scenario-invalid', `Cannot add a line: the limit of ${linesMax} lines is reached`, {
    hint: 'Call say less often.',
  })
}
