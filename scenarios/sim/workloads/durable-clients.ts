// Clients that read, write and move durable actors, and trigger reliable messages between them.
import { lossKinds } from '../injected-fault.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { durableActor } from './durable-actors.ts'
import { deliveryHistoryOf, pendingDeliveries, poisonOf } from '../../testing/history/extract-deliveries.ts'
import { LinearLog } from '../../testing/linearizability/log.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { MessageLog } from './durable-actors.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { RegisterCall, RegisterReply } from '../../testing/linearizability/built-in-models.ts'
import type { Arena } from './story.ts'

/** Each node hosts two actors: on node loss one waits and the other fails over to a mirror. */
const losses = ['wait', 'rehome'] as const
/** After a long outage retries are 30 seconds apart, and consecutive poison messages need three attempts each. */
const settledMs = 300_000
const timeoutMs = 2_000
/** Batch size, so that some messages queue behind a failing one. */
const batchSize = 3

type ActorMessageLog = MessageLog & { readonly by: string }

export class DurableClients {
  readonly #calls = new LinearLog<RegisterCall, RegisterReply>()
  #last = 0
  #areMirrored = false

  async begin({ cluster, plan }: Arena): Promise<void> {
    // Surviving data loss requires a replica.
    this.#areMirrored = plan.mishaps.some(({ kind }) => lossKinds.some((loss) => loss === kind))
    for (const by of cluster.running) for (const path of actorPathsOf(by.name)) await this.#spawn(by, path)
  }

  act(arena: Arena, by: ClusterNode): void {
    const { random, cluster, plan } = arena
    const paths = cluster.names.flatMap(actorPathsOf)
    const [path = '', other = ''] = [paths, paths].map((of) => of[random.integer(of.length)])
    const roll = random.integer(12)
    if (roll < 4) void this.#send(arena, by, [path, other])
    else if (roll === 4 && plan.moves) void this.#move(arena, by, path)
    else void this.#call(arena, by, path)
  }

  /** Waits for all deliveries, then logs the actors' contents and the register operations. */
  async check(arena: Arena): Promise<void> {
    const { cluster, recorder } = arena
    const [by] = cluster.running
    if (by === undefined) return
    const paths = cluster.names.flatMap(actorPathsOf)
    for (const [path, label] of recorder.givenUp) {
      const last = cluster.running.find(({ name }) => label.startsWith(`${name}.`)) ?? by
      if (paths.includes(path) && !last.cluster.knows(path)) await this.#spawn(last, path)
    }
    const lastMs = cluster.clock.now() + settledMs
    let found = await readMessageLogs(by, paths)
    while (
      pendingDeliveries(deliveryHistoryOf(found, poisonOf(recorder.log))).length > 0 &&
      cluster.clock.now() < lastMs
    ) {
      await arena.sleep(1_000)
      found = await readMessageLogs(by, paths)
    }
    for (const letters of found) recorder.add(by.label, { type: 'letters', ...letters })
    for (const call of this.#calls.operations()) recorder.add('run', { type: 'call', ...call })
  }

  async #spawn({ name, node }: ClusterNode, path: string): Promise<void> {
    const onNodeLoss = this.#areMirrored ? 'rehome' : losses[Number(path.at(-1)) - 1]
    await node.spawn(durableActor, { name: path, place: { node: name }, onNodeLoss: onNodeLoss ?? 'wait' })
  }

  async #move(arena: Arena, by: ClusterNode, path: string): Promise<void> {
    const { random, cluster } = arena
    const node = cluster.names[random.integer(cluster.names.length)] ?? ''
    try {
      await by.node.move(refAt(by.node.runtime.host, path), { node })
    } catch (fault) {
      if (!Fault.is(fault)) arena.flaw(`a move threw ${String(fault)}`)
    }
  }

  async #send(arena: Arena, by: ClusterNode, [path, other]: readonly [string, string]): Promise<void> {
    const { host } = by.node.runtime
    const count = arena.random.integer(2) === 0 ? 1 : batchSize
    const ids = Array.from({ length: count }, () => `${kindOf(arena.random)} ${++this.#last}`)
    try {
      await refAt(host, path).ask('send', [ids, refAt(host, other)], { timeoutMs })
      for (const id of ids) arena.recorder.add(by.label, { type: 'acknowledged', id, by: path })
    } catch (fault) {
      if (!Fault.is(fault)) arena.flaw(`a reliable send threw ${String(fault)}`)
    }
  }

  async #call({ random }: Arena, by: ClusterNode, key: string): Promise<void> {
    const call = this.#draw(random)
    const payload =
      call.type === 'swap' ? [call.from, call.to] : call.type === 'write' ? call.value : undefined
    const ask = (): Promise<unknown> =>
      refAt(by.node.runtime.host, key).ask(call.type, payload, { timeoutMs })
    await this.#calls.run(
      { client: by.label, key },
      call,
      async () => replyOf(await ask()),
      (error) => !Fault.is(error) || error.outcome !== 'known',
    )
  }

  #draw(random: Random): RegisterCall {
    const to = ++this.#last
    const roll = random.integer(3)
    if (roll === 0) return { type: 'read' }
    return roll === 1 ? { type: 'write', value: to } : { type: 'swap', from: to - 1 - random.integer(20), to }
  }
}

function actorPathsOf(node: string): string[] {
  return losses.map((_, index) => `keeper/${node}${index + 1}`)
}

function readMessageLogs(by: ClusterNode, paths: readonly string[]): Promise<ActorMessageLog[]> {
  const asks = paths.map(async (path) => {
    const letters = await refAt(by.node.runtime.host, path).ask('letters', undefined, { timeoutMs: 10_000 })
    // A local actor replies with its live state, so copy it.
    return { by: path, ...structuredClone(letters as MessageLog) }
  })
  return Promise.all(asks)
}

/** `letter` always succeeds, `sour` fails randomly, `poison` always fails. */
function kindOf(random: Random): string {
  const roll = random.integer(16)
  if (roll === 0) return 'poison'
  return roll < 3 ? 'sour' : 'letter'
}

function replyOf(reply: unknown): RegisterReply {
  return typeof reply === 'number' || typeof reply === 'boolean' ? reply : null
}
