// Runs a scenario on an existing cluster, from a visitor node in this process.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { missingHolders, shardIn } from '../../runtime/cluster/state/replicas/replica-set.ts'
import { isVisitor, visitorLabel } from '../../runtime/cluster/state/member.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { hasOptedIn } from '../chaos/attach/guest.ts'
import { GuestFaults, notOptedIn } from './guest-faults.ts'
import { startNode } from '../../node/start-node.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { unlessAborted } from '../../runtime/time/timeout.ts'
import type { DisposableTempDir } from 'node:fs'
import type { Member } from '../../runtime/cluster/state/member.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Disruption } from '../chaos/attach/pauses.ts'
import type { Node } from '../../node/node.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import type { Environment, EnvironmentOptions } from './environment.ts'

/** Timeout for stopping the scenario's actors. */
const clearMsMax = 5_000

export class AttachedEnvironment implements Environment {
  readonly clock: Clock = new SystemClock()
  readonly node: Node

  readonly #signal: CancelSignal
  /** Holds the journal of the script's node. */
  readonly #folder: DisposableTempDir
  readonly #faults: GuestFaults
  /** A script that disrupts nodes keeps their names and order while they are down, as in the other modes. */
  readonly #fixedNames: readonly string[] | undefined

  private constructor(node: Node, folder: DisposableTempDir, { signal, chaos }: EnvironmentOptions) {
    this.node = node
    this.#folder = folder
    this.#signal = signal
    this.#faults = new GuestFaults(node, this.clock, signal)
    this.#fixedNames = chaos === true ? this.names : undefined
  }

  /** @throws {Fault} `cluster-missing` `nodes-missing` `act-impossible`, and those of `startNode` */
  static async open(options: EnvironmentOptions): Promise<AttachedEnvironment> {
    const { cluster, count, kinds, acts: [act] = [] } = options
    if (cluster === undefined) throw unnamed()
    const [requiredKind] = Object.entries(kinds)
    if (requiredKind !== undefined)
      throw missing(`${requiredKind[0]} has to be of the kind ${requiredKind[1]}`)
    await using onFailure = new AsyncDisposableStack()
    const folder = onFailure.use(await mkdtempDisposable(join(tmpdir(), 'troupe-scenario-')))
    const node = await startNode({ log: false, ...ownOptions(options, cluster, folder.path) })
    onFailure.defer(() => node.stop())
    const environment = new AttachedEnvironment(node, folder, options)
    if (environment.names.length < count)
      throw missing(`the cluster has ${environment.names.length} nodes of ${count}`)
    if (act !== undefined && !environment.#members.some(hasOptedIn)) throw notOptedIn(act, 'no node has')
    await forgetEarlierRuns(node)
    onFailure.move()
    return environment
  }

  get names(): readonly string[] {
    return this.#fixedNames ?? this.#members.map(({ name }) => name)
  }

  get #members(): Member[] {
    return [...(this.node.cluster?.facts.members() ?? [])].filter((member) => !isVisitor(member))
  }

  through<T>(work: Promise<T>): Promise<T> {
    return unlessAborted(this.#signal, work)
  }

  kill(name: string): Promise<void> {
    return this.#faults.kill(name)
  }

  start(name: string): Promise<void> {
    return this.#faults.awaitRestart(name)
  }

  disrupt(name: string, disruption: Disruption): Promise<void> {
    return this.#faults.disrupt(name, disruption)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopOwnRoots()
    await this.node.stop()
    const foreign = this.node.cluster?.visit?.foreignRecords ?? []
    if (foreign.length > 0) throw journalKept(foreign, this.#folder.path)
    await this.#folder[Symbol.asyncDispose]()
  }

  /** Stops the roots that the script spawned, on all nodes. */
  async #stopOwnRoots(): Promise<void> {
    const { cluster, runtime } = this.node
    const remaining = (await cluster?.visit?.stopOwnRoots(runtime.host, clearMsMax)) ?? []
    // A fault would hide the script's own failure or cancellation.
    if (remaining.length > 0)
      process.stderr.write(
        `The script's actors ${remaining.join(', ')} have not stopped. End them with "troupe stop".\n`,
      )
  }
}

/**
 * An earlier run deleted its journal, so the council would refuse the names of its stopped roots. If an entity or a running
 * root waits for that journal too, the decision is left to the operator.
 */
async function forgetEarlierRuns({ cluster, name }: Node): Promise<void> {
  if (cluster === undefined) return
  await cluster.councilClient.council.read()
  const { facts, proposals } = cluster.councilClient
  const waiting = [...facts.replicaSets()].filter(([, set]) => missingHolders(facts, set).includes(name))
  if (
    waiting.length > 0 &&
    waiting.every(([key]) => shardIn(key) === undefined && facts.home(key) === undefined)
  )
    await proposals.order({ type: 'accept-loss', node: name })
}

function ownOptions(options: EnvironmentOptions, cluster: string, scratch: string): NodeOptions {
  const { passphraseFile, address = [], load, config = {}, threads, isDurable } = options
  return {
    name: 'stage',
    load,
    config,
    threads,
    ...(isDurable ? { journal: `${scratch}/journal` } : {}),
    cluster: {
      folder: cluster,
      seeds: address,
      labels: [visitorLabel],
      // Replicas would outlive the run and leak state into the next one.
      mirrors: 0,
      ...(passphraseFile === undefined ? {} : { passphraseFile }),
    },
  }
}

function journalKept(keys: readonly string[], folder: string): Fault {
  return new Fault(
    'command-failed',
    `Cannot delete the script's journal: it has the only copy of ${keys.join(', ')}, which the script did not create`,
    {
      hint: `Start a node on the same cluster folder with --name stage --journal ${folder}/journal, and drain it.`,
    },
  )
}

function missing(what: string): Fault {
  return new Fault('nodes-missing', `Cannot run the scenario: ${what}`, {
    hint: 'Start more nodes, or use --mode local.',
  })
}

function unnamed(): Fault {
  return new Fault('cluster-missing', 'Cannot attach: no cluster is named', {
    hint: 'Pass --cluster with a folder created by "troupe cluster join".',
  })
}
