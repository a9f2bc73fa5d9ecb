// Clients that spawn, tell, ask, watch, move, stop and crash volatile actors from all nodes.
import { Fault } from '../../../runtime/faults/fault.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { Arena } from './story.ts'
import type { LossPolicy } from '../../../runtime/cluster/state/home.ts'

const losses: readonly LossPolicy[] = ['rehome', 'rehome', 'wait', 'stop']
/** Maximum messages per burst. */
const burstMax = 6
/** Fault codes that guarantee the message was not handled. */
const refusals: ReadonlySet<string> = new Set(['actor-unknown', 'mailbox-full', 'wire-full'])

export interface TargetActors {
  readonly roots: readonly string[]
  readonly entities: readonly string[]
}

type WeightedOperation = readonly [
  weight: number,
  run: (arena: Arena, by: ClusterNode, root: LocalRef) => unknown,
]

export class VolatileClients {
  readonly #targets: TargetActors
  /** The last sequence number per sender and receiver. */
  readonly #sent = new Map<string, number>()
  #last = 0
  readonly #operations: readonly WeightedOperation[] = [
    [4, (arena, by, root) => this.#spawn(arena, by, root.path)],
    [3, (arena, by, root) => this.#tellSome(arena, by, root)],
    [2, (arena, by) => this.#tellEntity(arena, by)],
    [5, (arena, by, root) => this.ask(arena, by, root)],
    [2, (arena, by) => this.ask(arena, by, this.#entity(arena, by))],
    [2, (arena, by, root) => this.#ask(arena, by, root, this.#entity(arena, by))],
    [2, (arena, by, root) => this.#watch(arena, by, root)],
    [
      2,
      (arena, by, root) => root.tell('remind', [this.#send(arena, by, root.path), arena.random.integer(900)]),
    ],
    [3, (arena, by, root) => this.#move(arena, by, root)],
    [3, (arena, _by, root) => this.#crashChildren(arena, root)],
    [1, (_stage, _by, root) => root.tell('crash', undefined)],
    [1, (_stage, _by, root) => root.stop()],
    [1, (_stage, by, root) => by.cluster.groups.join('choir', root)],
  ]

  constructor(targets: TargetActors) {
    this.#targets = targets
  }

  act(arena: Arena, by: ClusterNode): void {
    const { random } = arena
    const root = refAt(by.node.runtime.host, one(arena, this.#targets.roots) ?? '')
    let roll = random.integer(this.#operations.reduce((sum, [weight]) => sum + weight, 0))
    const operation = this.#operations.find(([weight]) => (roll -= weight) < 0)
    void ignoreFaults(arena, async () => await operation?.[1](arena, by, root))
  }

  /** An ask for an echo. @returns whether it was answered */
  ask(arena: Arena, by: ClusterNode, ref: LocalRef): Promise<boolean> {
    return this.#ask(arena, by, ref)
  }

  #entity(arena: Arena, { node }: ClusterNode): LocalRef {
    return refAt(node.runtime.host, one(arena, this.#targets.entities) ?? '')
  }

  /** Spaces the messages out, so that reordering is possible. */
  async #tellSome(arena: Arena, by: ClusterNode, root: LocalRef): Promise<void> {
    for (let count = 1 + arena.random.integer(burstMax); count > 0; count--) {
      // The sending node may have died meanwhile.
      if (!arena.able.includes(by)) return
      root.tell('note', this.#send(arena, by, root.path))
      await arena.sleep(1)
    }
  }

  /** Repeated child crashes exhaust the restart budget and fail the parent. */
  async #crashChildren(arena: Arena, root: LocalRef): Promise<void> {
    for (let count = 1 + arena.random.integer(burstMax); count > 0; count--) {
      root.tell('trouble', undefined)
      await arena.sleep(1)
    }
  }

  #tellEntity(arena: Arena, by: ClusterNode): void {
    const entity = this.#entity(arena, by)
    entity.tell('note', this.#send(arena, by, entity.path))
  }

  async #spawn(arena: Arena, by: ClusterNode, name: string): Promise<void> {
    const { random, cluster } = arena
    const place = random.next() < 0.5 ? ('anywhere' as const) : { node: one(arena, cluster.names) ?? '' }
    const isSingleton = name === 'sole'
    await by.node.spawn(volatileDefinitionAt(by), {
      name,
      place,
      onNodeLoss: one(arena, losses) ?? 'rehome',
      isSingleton,
    })
  }

  async #move(arena: Arena, by: ClusterNode, root: LocalRef): Promise<void> {
    const { plan, random, cluster, recorder } = arena
    if (!plan.moves) return
    const node = cluster.names[random.integer(cluster.names.length)] ?? ''
    const threads = by.threads.alive.length
    const isNear = threads > 0 && random.next() < 0.3
    const moving = by.node.move(root, isNear ? { thread: random.integer(threads + 1) } : { node })
    recorder.add(by.label, { type: 'moving', root: root.path })
    // This ask measures the pause caused by the move.
    void this.ask(arena, by, root)
    try {
      await moving
    } finally {
      checkTimers(arena, root.path)
    }
  }

  /** @param then an actor that the receiver asks in turn */
  async #ask(arena: Arena, by: ClusterNode, ref: LocalRef, then?: LocalRef): Promise<boolean> {
    const { recorder, random, cluster } = arena
    const id = this.#send(arena, by, ref.path)
    const timeoutMs = 500 + random.integer(4_000)
    const waitMs = by.clock.outsideMs(timeoutMs)
    recorder.add(by.label, { type: 'asked', id, timeoutMs: waitMs })
    const { frozenMs } = by.clock
    const dueMs = cluster.clock.now() + waitMs
    const end = (how: 'reply' | 'fault' | 'refused' | 'expired', echo?: string): void => {
      const lateMs = cluster.clock.now() - dueMs
      const stillMs = Math.max(0, Math.min(lateMs, by.clock.frozenMs - frozenMs))
      const more = { ...(echo === undefined ? {} : { echo }), ...(stillMs === 0 ? {} : { stillMs }) }
      recorder.add(by.label, { type: 'answered', id, how, ...more })
    }
    try {
      const payload = then === undefined ? id : [id, then, `${id} on`]
      end('reply', String(await ref.ask(then === undefined ? 'echo' : 'pass', payload, { timeoutMs })))
      return true
    } catch (fault) {
      if (!Fault.is(fault)) throw fault
      // The fault may come from the nested ask, so its code does not describe this one.
      if (then !== undefined) end('fault')
      else if (fault.code === 'ask-expired') end('expired')
      else end(fault.outcome === 'known' && refusals.has(fault.code) ? 'refused' : 'fault')
      return false
    }
  }

  #watch({ recorder }: Arena, by: ClusterNode, ref: LocalRef): void {
    const watch = ++this.#last
    const { index: view } = by.cluster.councilClient.directory
    recorder.add(by.label, { type: 'watched', watch, watcher: by.label, target: ref.path, view })
    ref.watch(({ cause }) => recorder.add(by.label, { type: 'down', watch, cause }))
  }

  /** @returns the id of a message that is being sent */
  #send({ recorder }: Arena, by: ClusterNode, to: string): string {
    const from = by.label
    const pair = `${from} ${to}`
    const seq = (this.#sent.get(pair) ?? 0) + 1
    this.#sent.set(pair, seq)
    const id = `${++this.#last}`
    recorder.add(from, { type: 'sent', id, from, to, seq })
    return id
  }
}

/** The version of the definition loaded on a node. */
export function volatileDefinitionAt({ node }: ClusterNode): ActorDefinition {
  return node.definitions.get('soul')
}

function one<T>({ random }: Arena, of: readonly T[]): T | undefined {
  return of[random.integer(of.length)]
}

/** Faults are expected; any other exception is a violation. */
async function ignoreFaults(arena: Arena, run: () => Promise<unknown>): Promise<void> {
  try {
    await run()
  } catch (fault) {
    if (!Fault.is(fault)) arena.flaw(`a client threw ${fault instanceof Error ? fault.stack : String(fault)}`)
  }
}

/** An idle actor's timers must all be scheduled, whether its move has happened or not. */
function checkTimers(arena: Arena, path: string): void {
  for (const [node, { host }] of arena.recorder.runtimes) {
    const cell = host.registry.get(path)
    if (cell?.flags !== 0 || !cell.mailbox.isEmpty) continue
    for (const [key, { heapIndex }] of cell.extrasIfAny?.timers ?? [])
      if (heapIndex < 0) arena.flaw(`the timer ${key} of "${path}" on ${node} stands still after a move`)
  }
}
