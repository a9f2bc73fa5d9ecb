// Sends lifecycle, membership and group events to the actors of this node that subscribed to them.
import { eventKinds } from '../../../runtime/cell/diagnostics/event-log.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { LifecycleFeed } from './lifecycle-feed.ts'
import type { GroupNotice } from '../../../runtime/definitions/actor.ts'
import type {
  LifecycleNotice,
  MembershipNotice,
  Subscription,
} from '../../../runtime/definitions/handler-api.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { GroupsApi } from '../../cluster/groups-api.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'

/** Subscriptions of actors per node. */
export const subscriptionsMax = 10_000

export interface EventSources {
  readonly runtime: Runtime
  readonly coordinator: ThreadCoordinator | undefined
  readonly cluster: Cluster | undefined
}

type Send<T> = (notice: T) => void

export class SubscriptionHub {
  readonly #node: EventSources
  readonly #groups: () => GroupsApi
  readonly #feed: LifecycleFeed
  readonly #entries = new Map<string, { readonly path: string; readonly name: string; end(): void }>()
  readonly #lifecycleListeners = new Set<Send<LifecycleNotice>>()

  constructor(node: EventSources, groups: () => GroupsApi) {
    this.#node = node
    this.#groups = groups
    this.#feed = new LifecycleFeed(node.runtime, (notices) => this.publish(notices))
  }

  /** Replaces the actor's subscription for that message. @throws {Fault} `subscription-invalid` `subscriptions-full` */
  async subscribe(path: string, name: string, subscription: Subscription): Promise<void> {
    const { runtime, coordinator } = this.#node
    const ref = refAt(runtime.host, path)
    const send = (notice: unknown): void => {
      if (this.#isLocal(path)) ref.tellFrom(undefined, name, notice)
      else this.unsubscribe(path, name)
    }
    let end: () => void
    try {
      this.#checkCapacity()
      end = this.#open(subscription, send)
    } finally {
      // Ending the old subscription last keeps the lifecycle feeds enabled.
      this.unsubscribe(path, name)
    }
    this.#entries.set(`${path} ${name}`, { path, name, end })
    // A worker that answers the ping has enabled its feed.
    if (subscription.to === 'lifecycle' && coordinator !== undefined)
      await Promise.allSettled(
        coordinator.workerPool.serving.map(({ id }) => coordinator.call(id, 'ping', null)),
      )
  }

  unsubscribe(path: string, name: string): void {
    const key = `${path} ${name}`
    this.#entries.get(key)?.end()
    this.#entries.delete(key)
  }

  publish(notices: readonly LifecycleNotice[]): void {
    for (const notice of notices) for (const listener of this.#lifecycleListeners) listener(notice)
  }

  /** An actor that moved to another node or was lost with its thread has not unsubscribed. */
  #isLocal(path: string): boolean {
    const { coordinator } = this.#node
    return coordinator === undefined || coordinator.directory.homes.under(path) !== undefined
  }

  #checkCapacity(): void {
    if (this.#entries.size < subscriptionsMax) return
    for (const { path, name } of this.#entries.values())
      if (!this.#isLocal(path)) this.unsubscribe(path, name)
    if (this.#entries.size < subscriptionsMax) return
    throw new Fault(
      'subscriptions-full',
      `Cannot subscribe: the node has ${subscriptionsMax} subscriptions`,
      {
        hint: 'Subscribe with one actor and let it pass the events on.',
      },
    )
  }

  #open(subscription: Subscription | undefined, send: Send<unknown>): () => void {
    if (subscription?.to === 'lifecycle') return this.#watchLifecycle(subscription, send)
    if (subscription?.to === 'membership') return this.#watchMembership(send)
    if (subscription?.to === 'group') return this.#watchGroup(subscription.group, send)
    throw invalid('`to` must be lifecycle, membership or group')
  }

  #watchLifecycle(
    { under, kinds }: Subscription & { to: 'lifecycle' },
    send: Send<LifecycleNotice>,
  ): () => void {
    const known: readonly unknown[] = eventKinds.filter((kind) => kind !== 'log')
    if (under !== undefined && typeof under !== 'string') throw invalid('`under` must be a path')
    if (kinds !== undefined && !(Array.isArray(kinds) && kinds.every((kind) => known.includes(kind))))
      throw invalid(`\`kinds\` must be a list of ${known.join(', ')}`)
    const listener = (notice: LifecycleNotice): void => {
      const isUnder = under === undefined || notice.path === under || notice.path.startsWith(`${under}/`)
      if (isUnder && (kinds?.includes(notice.kind) ?? true)) send(notice)
    }
    this.#lifecycleListeners.add(listener)
    if (this.#lifecycleListeners.size === 1) this.#enableFeeds(true)
    return () => {
      this.#lifecycleListeners.delete(listener)
      if (this.#lifecycleListeners.size === 0) this.#enableFeeds(false)
    }
  }

  #enableFeeds(isEnabled: boolean): void {
    this.#feed.setEnabled(isEnabled)
    this.#node.coordinator?.notifyWorkers('lifecycle-feed', isEnabled)
  }

  /** Compares member lists, which also covers changes that arrive in a snapshot. */
  #watchMembership(send: Send<MembershipNotice>): () => void {
    const { cluster, runtime } = this.#node
    if (cluster === undefined) {
      send({ kind: 'joined', node: runtime.host.name, status: 'up' })
      return () => undefined
    }
    let known = new Map<number, Omit<MembershipNotice, 'kind'>>()
    const compare = (): void => {
      const before = known
      known = new Map(
        [...cluster.facts.members()].map(({ number, name, status }) => [number, { node: name, status }]),
      )
      for (const [number, member] of before) if (!known.has(number)) send({ kind: 'left', ...member })
      for (const [number, member] of known) {
        const status = before.get(number)?.status
        if (status !== member.status) send({ kind: status === undefined ? 'joined' : 'changed', ...member })
      }
    }
    compare()
    return cluster.councilClient.directory.watch((change) => {
      if (change.type.startsWith('member-')) compare()
    }, compare)
  }

  #watchGroup(group: string, send: Send<GroupNotice>): () => void {
    const { host } = this.#node.runtime
    const groups = this.#groups()
    const end = groups.watch(group, ({ path, isIn }) => send({ group, ref: refAt(host, path), isIn }))
    for (const ref of groups.members(group)) send({ group, ref, isIn: true })
    return end
  }
}

function invalid(problem: string): Fault {
  return new Fault('subscription-invalid', `Cannot subscribe: ${problem}`, {
    hint: 'See self.subscribe in docs/reference/api/troupe.md.',
  })
}
