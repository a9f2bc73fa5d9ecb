// The environment that a scenario runs in: nodes, time and node operations. Each mode implements it.
import { Fault } from '../../runtime/faults/fault.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { NodeKind } from '../../runtime/contracts/transport.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { AppTest } from '../testing/app/app-test.ts'
import type { Disruption } from '../chaos/attach/pauses.ts'
import type { Node } from '../../node/node.ts'
import type { Random } from '../../runtime/contracts/random.ts'

/** `sim`: simulated time and network. `local`: local processes. `attach`: an existing cluster. */
export type Mode = 'sim' | 'local' | 'attach'

export const modes = ['sim', 'local', 'attach'] as const satisfies readonly Mode[]

/** Node operations: `kill` (kill -9), `stop` (graceful), `freeze` (SIGSTOP), `cut` (partition), `stall` and `slow`. */
export type Act = 'kill' | 'stop' | 'freeze' | 'cut' | 'stall' | 'slow'

/** Node kinds by name. */
export type Kinds = Readonly<Record<string, Exclude<NodeKind, 'initial'>>>

export interface EnvironmentOptions {
  /** Nodes besides the script's own. */
  readonly count: number
  readonly kinds: Kinds
  readonly threads: number
  readonly isDurable: boolean
  readonly serves?: boolean | undefined
  /** File URLs of the modules that every node loads. */
  readonly load: readonly string[]
  /** The configuration of each loaded app, by its name. */
  readonly config?: Readonly<Record<string, unknown>>
  readonly test?: AppTest | undefined
  /** The simulator's random seed. */
  readonly seed: number
  /** The key folder and passphrase file for attach mode. */
  readonly cluster?: string | undefined
  readonly passphraseFile?: string | undefined
  /** For attach mode: lets the script kill, stall and slow the nodes that have loaded `troupe/chaos`. */
  readonly chaos?: boolean | undefined
  /** The node operations that the scenario declares. */
  readonly acts?: readonly Act[] | undefined
  /** The faults of the chaos harness that the scenario declares. */
  readonly faults?: readonly string[] | undefined
  /** For local mode: a PostgreSQL URL to use instead of embedded journals. */
  readonly store?: string | undefined
  /** Additional seed addresses. */
  readonly address?: readonly string[]
  readonly signal: CancelSignal
}

/** A node's HTTP API and its administrator token. */
export interface ServiceAddress {
  readonly url: string
  readonly token: string
}

export interface FaultOptions {
  /** A node's name, `leader`, `follower`, `some`, `all`, or the node that hosts an actor. Default: the fault's usual target. */
  readonly on?: string | { readonly hosting: { readonly path: string } }
  /** Default: the middle of the fault's usual range. */
  readonly lastsMs?: number
}

export interface FaultReport {
  readonly victims: readonly string[]
  /** The longest outage of each steady state, by its description. */
  readonly outagesMs: Readonly<Record<string, number>>
}

export interface FaultOrder {
  readonly name: string
  readonly victims: readonly string[]
  readonly lastsMs: number
  readonly random: Random
}

export interface Environment extends AsyncDisposable {
  /** The script's node, named `stage`. It is never a fault target. */
  readonly node: Node
  /** The names of the others. */
  readonly names: readonly string[]
  readonly clock: Clock
  /** Lets time pass until the work is over. */
  through<T>(work: Promise<T>): Promise<T>
  /** Undefined unless the node is running `troupe serve`. */
  service?(name: string): Promise<ServiceAddress | undefined>
  /** Returns what went wrong in the scenario's app test, or undefined if it has none. */
  testApp?(disrupt: () => Promise<unknown>): Promise<string[]> | undefined
  // A mode leaves out the operations that `unsupportedActs` lists for it.
  kill(name: string): Promise<void> | void
  stop?(name: string): Promise<void>
  /** Starts a node that was killed or stopped, and waits until it is up. */
  start(name: string): Promise<void>
  freeze?(name: string): void
  thaw?(name: string): void
  /** Resolves when the disruption has ended. Without this method, the stage uses `freeze` and `thaw`. */
  disrupt?(name: string, disruption: Disruption): Promise<void>
  cut?(names: readonly string[]): Promise<void> | void
  /** Cuts one link, in addition to earlier cuts. */
  cutLink?(one: string, other: string): Promise<void> | void
  heal?(): Promise<void> | void
  /** Begins a fault of the chaos harness. @returns what ends it */
  inject?(order: FaultOrder): Promise<(() => Promise<unknown>) | undefined>
}

/** The unsupported operations of each mode, with reasons. */
export const unsupportedActs: Readonly<Record<Mode, Partial<Readonly<Record<Act, string>>>>> = {
  sim: {},
  local: { cut: 'local processes share the loopback interface' },
  attach: {
    kill: 'the nodes are managed externally',
    stop: 'the nodes are managed externally',
    freeze: 'the nodes are managed externally',
    cut: 'the nodes are managed externally',
    stall: 'the nodes are managed externally',
    slow: 'the nodes are managed externally',
  },
}

/** The operations that `--chaos` adds to attach mode. */
const guestActs: ReadonlySet<Act> = new Set(['kill', 'stall', 'slow'])

/** @throws {Fault} `act-impossible` if a mode cannot do one of these */
export function checkActs(mode: Mode, acts: readonly Act[], allowsChaos: boolean = false): void {
  const act = acts.find(
    (one) => unsupportedActs[mode][one] !== undefined && !(allowsChaos && guestActs.has(one)),
  )
  if (act === undefined) return
  throw new Fault(
    'act-impossible',
    `Cannot ${act} a node in the mode ${mode}: ${unsupportedActs[mode][act]}`,
    {
      hint: acts.every((one) => guestActs.has(one))
        ? 'Run it with --mode sim. To disrupt real nodes that have loaded "troupe/chaos", add --chaos.'
        : 'Run it with --mode sim.',
      details: { mode, act },
    },
  )
}

export function faultImpossible(mode: Mode, fault: string, why: string): Fault {
  return new Fault('act-impossible', `Cannot inject "${fault}" in the mode ${mode}: ${why}`, {
    hint: `Change the scenario's faults, or try --mode ${mode === 'sim' ? 'local' : 'sim'}.`,
    details: { mode, fault },
  })
}

/** @throws {Fault} `node-unknown` */
export function checkKnown(name: string, names: readonly string[]): void {
  if (names.includes(name)) return
  const all = names.length === 0 ? 'there are none besides the stage' : `there are ${names.join(', ')}`
  throw new Fault('node-unknown', `Cannot find the node "${name}": ${all}`, { hint: 'Name one of these.' })
}
