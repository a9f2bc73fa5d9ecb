// Publish and subscribe across threads and nodes, built on groups.
import { topicListenerName } from '../../cluster/moves/node-bound.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { defineActor } from '../../../runtime/definitions/definition.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { LocalRef } from '../../../runtime/messaging/ref.ts'
import { allTenants, inAllTenants, withScope } from '../../../runtime/cell/tenants/scope.ts'
import { tenancyOf } from '../../../runtime/durable/self-node.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Groups, NodeAccess, Ref, Self } from '../../../runtime/definitions/actor.ts'

/** Characters in a topic name; every actor path fits. */
export const topicNameMax = 1_024

const publishCounts = new WeakMap<Host, number>()

/** The payload of the message `published`. */
export interface Published<T = unknown> {
  readonly topic: string
  readonly message: T
}

type KeyedListener = (message: unknown, key: string) => unknown
type TopicNode = Pick<NodeAccess, 'groups' | 'spawn'>
type Subscriber = [self: Pick<Self, 'node' | 'path'>] | [context: TopicContext, subscriber: Pick<Ref, 'path'>]
/** A node, or `self` in a handler. */
export type TopicContext = TopicNode | Pick<Self, 'node'>

/** Delivers at most once, to the subscribers known at the time. */
export interface Topic<T = unknown> {
  readonly name: string
  /** Returns the number of subscribers that the message was sent to. */
  publish(context: TopicContext, message: T): Promise<number>
  /** The actor receives `published` until it terminates. Idempotent. */
  subscribe(...subscriber: Subscriber): Promise<void>
  /** Other nodes learn of it by gossip, so a few more messages may arrive. */
  unsubscribe(...subscriber: Subscriber): Promise<void>
  /** Subscribes a function and returns its unsubscribe function. Calls never overlap, and errors are logged. */
  listen(node: TopicNode, listener: (message: T) => unknown): Promise<() => Promise<void>>
}

/** Names a topic; nothing is started or stored. @throws {Fault} `topic-invalid` */
export function topic<T = unknown>(name: string): Topic<T> {
  const group = groupOf(name)
  // A subscriber has agreed to the topic's messages, whichever tenant it is in.
  const checked = <R>(context: TopicContext, run: () => Promise<R>, subscriber?: string): Promise<R> => {
    const tenancy = tenancyOf(groupsOf(context))
    if (tenancy === undefined) return run()
    return Promise.try(() => {
      tenancy.checkTopic(name)
      if (subscriber !== undefined) tenancy.check('change the topics of', subscriber)
      return withScope(allTenants, run)
    })
  }
  const change = (how: 'join' | 'leave', args: Subscriber): Promise<void> => {
    const subscriber = args.length === 1 ? args[0] : args[1]
    return checked(args[0], () => groupsOf(args[0])[how](group, subscriber), subscriber.path)
  }
  return {
    name,
    publish: (context, given) =>
      checked(context, async () => {
        // It may be a part of a state, which the next message changes.
        const message = 'groups' in context ? given : copyData(given)
        const subscribers = await groupsOf(context).members(group)
        let key: string | undefined
        for (const subscriber of subscribers) {
          // An app's own subscriber gets exactly `Published`.
          const isListener =
            subscriber instanceof LocalRef && subscriber.path.includes(`/${topicListenerName}$`)
          if (isListener)
            subscriber.tell('published', { topic: name, message, key: (key ??= nextKey(subscriber.host)) })
          else subscriber.tell('published', { topic: name, message })
        }
        return subscribers.length
      }),
    subscribe: (...args) => change('join', args),
    unsubscribe: (...args) => change('leave', args),
    listen(node, listener) {
      const scope = tenancyOf(node.groups)?.scope
      return checked(node, () =>
        listen(node, group, (message) => withScope(scope, () => listener(message as T))),
      )
    },
  }
}

/** Like `Topic.listen`. The key tells a message from all others. */
export function listenWithKeys(
  node: TopicNode,
  name: string,
  listener: KeyedListener,
): Promise<() => Promise<void>> {
  const host = { tenancy: tenancyOf(node.groups) }
  return listen(node, groupOf(name), (message, key) => inAllTenants(host, () => listener(message, key)))
}

/** @throws {Fault} `topic-invalid` */
function groupOf(name: string): string {
  if (typeof name !== 'string' || name === '' || name.length > topicNameMax || !name.isWellFormed()) {
    throw new Fault(
      'topic-invalid',
      `Cannot use a topic: its name is not a string of 1 to ${topicNameMax} characters`,
      {
        hint: "Use a name such as 'rooms/lobby'.",
      },
    )
  }
  // A group name is a path, whose segments start with a letter or digit.
  const digest = process.getBuiltinModule('node:crypto').hash('sha256', name, 'base64url')
  return `topics/${digest.replace(/^[-_]/, '0$&')}`
}

function nextKey(host: Host): string {
  const count = (publishCounts.get(host) ?? 0) + 1
  publishCounts.set(host, count)
  return `${host.name} ${[host.keyBase + count, Math.floor(host.clock.wall())].map((part) => part.toString(36)).join(' ')}`
}

function groupsOf(context: TopicContext): Groups {
  return 'groups' in context ? context.groups : context.node.groups
}

async function listen(node: TopicNode, group: string, listener: KeyedListener): Promise<() => Promise<void>> {
  let isListening = true
  const definition = defineActor(topicListenerName, {
    moves: false,
    on: {
      async published(self, published: Published & { readonly key: string }) {
        try {
          if (isListening) await listener(published.message, published.key)
        } catch (error) {
          self.log.error(`A listener of the topic "${published.topic}" failed`, error)
        }
      },
    },
  })
  const ref = await node.spawn(definition, { place: 'main', restart: 'temporary' })
  try {
    await node.groups.join(group, ref)
  } catch (error) {
    ref.stop()
    throw error
  }
  return async () => {
    if (!isListening) return
    isListening = false
    await inAllTenants({ tenancy: tenancyOf(node.groups) }, () => node.groups.leave(group, ref))
    ref.stop()
  }
}
