// A scenario is a script with an expected result that runs on a simulated or real cluster.
import { Fault } from '../../runtime/faults/fault.ts'
import type { Act, Kinds, Mode } from './environment.ts'
import type { Stage } from './stage.ts'

export interface ScenarioSpec {
  /** A one-sentence description. */
  readonly summary: string
  /** Nodes in addition to the script's own, named `n1`, `n2` and so on. Default 0. */
  readonly nodes?: number
  /**
   * Node kinds by name; default `trusted`. `local` nodes are reached through `proxy` relays, except in the
   * simulator, where all links are direct.
   */
  readonly kinds?: Kinds
  /** Worker threads of each node; default none. */
  readonly threads?: number
  /** Gives each node a journal for durable actors. Default false. */
  readonly isDurable?: boolean
  /** Runs the nodes with `troupe serve`, for `stage.service`. Local mode only. Default false. */
  readonly serves?: boolean
  /** Actor modules that every node loads, relative to the script. Actors exported by the script are loaded too. */
  readonly load?: readonly string[]
  /** A module, relative to the script, that exports an app and its `simulateApp` options, for `stage.testApp`. */
  readonly app?: string
  /** The configuration of each loaded app, by its name. */
  readonly config?: Readonly<Record<string, unknown>>
  /** The node operations that the script uses. Modes without them reject the scenario. */
  readonly acts?: readonly Act[]
  /** The faults of the chaos harness that the script passes to `stage.fault`. A mode that lacks one rejects the scenario. */
  readonly faults?: readonly string[]
  /** The modes that it runs in, with its default first. Default: all, with `sim` first. */
  readonly modes?: readonly Mode[]
  /** The expected last line; `…` matches any text. */
  readonly promise: string
  /** The script. @returns the last line */
  play(stage: Stage): Promise<string>
}

/** A class, so that the loader can find it among a module's exports. */
export class Scenario {
  readonly spec: ScenarioSpec

  constructor(spec: ScenarioSpec) {
    this.spec = spec
  }

  /** Whether a last line matches `promise`. */
  isKeptBy(last: string): boolean {
    const parts = this.spec.promise.split('…').map((part) => RegExp.escape(part))
    return new RegExp(`^${parts.join('.*')}$`, 's').test(last)
  }
}

/**
 * Defines a scenario. Export it to run it with `troupe scenario run FILE`.
 * @throws {Fault} `scenario-invalid`
 * @example
 * export const hello = defineScenario({ summary: 'Says hello.', promise: 'hello', play: async () => 'hello' })
 */
export function defineScenario(spec: ScenarioSpec): Scenario {
  const { summary, promise, play, nodes = 0 } = spec
  const wrong =
    typeof play !== 'function'
      ? 'play must be a function'
      : typeof summary !== 'string' || typeof promise !== 'string'
        ? 'summary and promise must be strings'
        : !Number.isInteger(nodes) || nodes < 0 || nodes > nodesMax
          ? `${nodes} nodes requested, expected 0 to ${nodesMax}`
          : undefined
  if (wrong === undefined) return new Scenario(spec)
  throw new Fault('scenario-invalid', `Cannot define a scenario: ${wrong}`, {
    hint: 'Give summary, promise and play, as docs/operations/scenarios.md shows.',
  })
}

/** Maximum nodes in a scenario, excluding the script's own. */
export const nodesMax = 200
