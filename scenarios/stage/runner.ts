// Runs a scenario in one mode and compares its result with the expected line.
import { checkActs } from './environment.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { findScenario } from './catalogue.ts'
import { loadAppTest } from '../testing/app/app-test.ts'
import { Stage } from './stage.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import type { Mode, Environment, EnvironmentOptions } from './environment.ts'
import type { LoadedScenario } from './catalogue.ts'
import type { FaultInjector, SaidLine } from './stage.ts'

export interface PlayOrder extends Pick<
  EnvironmentOptions,
  'seed' | 'cluster' | 'store' | 'passphraseFile' | 'address' | 'chaos' | 'signal'
> {
  readonly mode: Mode
  /** Overrides the node count; must be at least the scenario's own. */
  readonly nodes?: number | undefined
  /** Called for each output line. */
  said?(line: SaidLine): void
}

export interface Played {
  readonly scenario: string
  readonly mode: Mode
  /** The simulator seed; null in other modes. */
  readonly seed: number | null
  readonly nodes: number
  /** By the clock of the nodes. */
  readonly tookMs: number
  readonly lines: readonly SaidLine[]
  readonly last: string
  readonly promise: string
  readonly isKept: boolean
}

/**
 * Runs a scenario by name or file path, in the simulator by default.
 * @throws {Fault} `scenario-unknown` `file-unloadable` `scenario-invalid` `act-impossible` `argument-invalid`, or a
 * fault from the script
 * @example
 * const { isKept, last } = await playScenario('./scenarios/checkout.ts', { seed: 7 })
 */
export async function playScenario(name: string, options: Partial<PlayOrder> = {}): Promise<Played> {
  const { signal } = new AbortController()
  const loaded = await findScenario(name)
  return await runScenario(loaded, { mode: loaded.modes?.[0] ?? 'sim', seed: 1, signal, ...options })
}

/** @throws {Fault} `act-impossible` `argument-invalid` before any node starts, or a fault from the script */
export async function runScenario(loaded: LoadedScenario, options: PlayOrder): Promise<Played> {
  const { mode, seed } = options
  if (loaded.modes?.includes(mode) === false) {
    throw new Fault('argument-invalid', `Cannot run "${loaded.name}" in the mode ${mode}`, {
      hint: `Run it with --mode ${loaded.modes.join(' or ')}.`,
    })
  }
  checkActs(mode, loaded.acts ?? [], options.chaos)
  const count = countOf(loaded, options.nodes)
  const injector = await injectorFor(loaded, count, options)
  const { threads = 0, isDurable = loaded.app !== undefined, kinds = {}, load, config = {} } = loaded
  if (options.store !== undefined && mode !== 'local')
    throw new Fault('argument-invalid', `Cannot run "${loaded.name}" with --store in the mode ${mode}`, {
      hint: 'Use --mode local.',
    })
  if (loaded.app !== undefined && mode === 'attach')
    throw new Fault('argument-invalid', `Cannot test the app of "${loaded.name}" on an existing cluster`, {
      hint: 'Use --mode sim or local.',
    })
  const test = loaded.app === undefined ? undefined : await loadAppTest(loaded.app)
  await using environment = await openEnvironment(mode, {
    ...options,
    count,
    kinds,
    threads,
    isDurable,
    acts: loaded.acts,
    faults: loaded.faults,
    serves: loaded.serves,
    load,
    config: { ...(test && { [test.app.name]: test.options.config ?? {} }), ...config },
    test,
  })
  const stage = new Stage(environment, {
    mode,
    acts: loaded.acts ?? [],
    allowsChaos: options.chaos === true,
    injector,
    said: (line) => options.said?.(line),
  })
  const last = await environment.through(loaded.play(stage))
  return {
    scenario: loaded.name,
    mode,
    seed: mode === 'sim' ? seed : null,
    nodes: environment.names.length + 1,
    tookMs: stage.nowMs,
    lines: stage.lines,
    last,
    promise: loaded.promise,
    isKept: loaded.scenario.isKeptBy(last),
  }
}

/** Loads the chaos harness only for a scenario that uses it. @throws {Fault} those of `checkFaults` */
async function injectorFor(
  loaded: LoadedScenario,
  count: number,
  { mode, seed }: PlayOrder,
): Promise<FaultInjector | undefined> {
  const { faults = [] } = loaded
  if (faults.length === 0) return undefined
  const { checkFaults, runFault } = await import('./experiment.ts')
  checkFaults(mode, loaded, count)
  const random = seededRandom(seed).fork('faults')
  return {
    faults,
    run: (experiment, name, options) => runFault({ ...experiment, random, mode }, name, options),
  }
}

function countOf({ name, nodes = 0 }: LoadedScenario, asked: number = nodes): number {
  if (asked >= nodes) return asked
  throw new Fault('argument-invalid', `Cannot run "${name}" with ${asked} nodes: it needs ${nodes}`, {
    hint: `Give ${nodes} or more, or leave it out.`,
  })
}

/** Modes are loaded lazily. */
async function openEnvironment(mode: Mode, options: EnvironmentOptions): Promise<Environment> {
  switch (mode) {
    case 'sim':
      return await (await import('./sim-environment.ts')).SimEnvironment.open(options)
    case 'local':
      if ((options.faults ?? []).length > 0)
        return await (await import('./testbed-environment.ts')).TestbedEnvironment.open(options)
      return await (await import('./local-environment.ts')).LocalEnvironment.open(options)
    case 'attach':
      return await (await import('./attached-environment.ts')).AttachedEnvironment.open(options)
  }
}
