// Serves a client's watches, live queries, presence and event feeds, limited to what the apps expose.
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { entityPath } from '../../../runtime/entity-key.ts'
import { escapeText } from '../../../runtime/escape.ts'
import { Fault } from '../../../runtime/fault.ts'
import { toExactJson } from '../../../transports/codec/exact-json.ts'
import { LiveHub } from '../../live/live-hub.ts'
import { liveServerOf } from '../../live/live-server.ts'
import { planQuery, queryInvalid } from '../../queries/query-plan.ts'
import { presenceCharactersMax } from '../../client/protocol.ts'
import { readName } from '../client-message.ts'
import { requestInvalid } from '../fault-status.ts'
import { acceptQuery } from '../query-gateway.ts'
import { decodePayload, encodeReply } from '../value-codec.ts'
import type { ActorGateway } from '../actor-gateway.ts'
import type { Caller } from '../../commands/access.ts'
import type { ExposedMessages } from '../../apps/app.ts'
import type { JsonObject } from '../json.ts'
import type { LiveEntity } from '../../live/state-replica.ts'
import type { Node } from '../../node.ts'
import type { ServerFrame } from '../../client/protocol.ts'
import type { Watch } from '../../live/live-hub.ts'
import type { Watcher } from '../../live/shared-value.ts'

export type LiveType = 'watch' | 'watch-query' | 'presence' | 'events'

/** One open operation of a socket. */
export interface LiveChannel {
  readonly id: number
  readonly caller: Caller
  readonly controller: AbortController
  send(frame: ServerFrame): void
  /** Sends the JSON members of a frame. If the client is behind, it returns false and calls `drained` later. */
  offer(members: string, drained: () => void): boolean
  /** Sends records as the client acknowledges them. */
  stream(records: AsyncIterable<unknown>): Promise<void>
  /** Makes the client connect to its next node. */
  redirect(): void
  /** Repeats the check periodically, and ends the operation if it throws. */
  recheck(check: () => Promise<void>): void
  onUpdate(listener: (value: unknown) => void): void
}

export class LiveGateway {
  readonly #node: Node
  readonly #actors: ActorGateway
  readonly #hub: LiveHub

  constructor(node: Node, actors: ActorGateway) {
    this.#node = node
    this.#actors = actors
    this.#hub = new LiveHub(node)
  }

  /** Runs until the operation is aborted. @throws {Fault} `request-invalid` `auth-required` `access-denied` */
  async serve(type: LiveType, input: JsonObject, channel: LiveChannel): Promise<void> {
    if (this.#node.cluster?.trustedPeers.isTrusted === false && this.#node.cluster.mayAct)
      throw new Fault('call-forbidden', 'Cannot serve live data: this node is not trusted', {
        hint: 'Connect to a trusted node.',
      })
    if (type === 'watch-query') return await this.#watchQuery(input, channel)
    if (type === 'events') return await this.#events(input, channel)
    const { entity } = await this.#accept(type, input, channel, (rule) => (rule[type] === true ? [type] : []))
    if (type === 'watch') return await this.#watch(channel, (watcher) => this.#hub.watchView(entity, watcher))
    await this.#presence(entity.path, input, channel)
  }

  /** @param granted what a rule allows of this operation */
  async #accept(
    action: string,
    input: JsonObject,
    channel: LiveChannel,
    granted: (rule: ExposedMessages) => readonly string[],
  ): Promise<{ entity: LiveEntity; names: string[] }> {
    const { apps, entityManager } = this.#node
    const { caller } = channel
    const [name, key] = [readName('type', input['type']), input['key'] as string]
    const path = entityPath({ name }, key)
    const { definition } = entityManager.register.get(name) ?? {}
    const rules = this.#actors.rulesAt(path).filter((rule) => granted(rule).length > 0)
    const [first] = rules
    if (definition === undefined || first === undefined) throw notExposed(action, path)
    const authorize = async (): Promise<string[]> => {
      const allowed: ExposedMessages[] = []
      for (const rule of rules) {
        if (!apps.access.hasRole(caller, rule.role)) continue
        if (caller.kind === 'system' || rule.allows === undefined || (await rule.allows(caller, path)))
          allowed.push(rule)
      }
      // As with messages, operators need no rule of their own. They can read the state anyway.
      await apps.access.authorize(caller, { action, role: allowed[0]?.role ?? 'operate', resource: path })
      return (allowed.length > 0 ? allowed : rules).flatMap(granted)
    }
    const names = await authorize()
    channel.recheck(async () => {
      const now = await authorize()
      if (!names.every((one) => now.includes(one))) throw accessChanged()
    })
    return { entity: { definition, key, path }, names }
  }

  async #events(input: JsonObject, channel: LiveChannel): Promise<void> {
    const { entity, names } = await this.#accept('events', input, channel, (rule) => rule.events ?? [])
    const events = this.#hub.events({
      entity,
      names,
      after: input['after'] ?? 'start',
      signal: channel.controller.signal,
      started: (value) => channel.send({ type: 'subscribed', id: channel.id, value }),
      stalled: () => this.#leaveIfCutOff(channel),
    })
    await channel.stream(encoded(events))
  }

  async #watchQuery(input: JsonObject, channel: LiveChannel): Promise<void> {
    const accept = async (): Promise<Awaited<ReturnType<typeof acceptQuery>> & { text: string }> => {
      const accepted = await acceptQuery(this.#node, channel.caller, input)
      return { ...accepted, text: JSON.stringify(toExactJson([accepted.query, accepted.scope])) }
    }
    const { type, query, scope, text } = await accept()
    const plan = planQuery(query, scope)
    if (plan.staleMs > 0 || plan.allowIncomplete)
      throw queryInvalid(
        'a live query is always current and complete, so it takes no staleMs or allowIncomplete',
      )
    channel.recheck(async () => {
      if ((await accept()).text !== text) throw accessChanged()
    })
    const run = (): ReturnType<Node['queries']['query']> => this.#node.queries.query(type, query, scope)
    await this.#watch(channel, (watcher) => this.#hub.watchQuery(type, text, run, watcher))
  }

  async #presence(path: string, input: JsonObject, channel: LiveChannel): Promise<void> {
    const { id: caller } = channel.caller
    // Other clients see only the digest, so they cannot take the client's place.
    const id = hash('sha256', `${readName('client', input['client'])} ${caller}`, 'base64url').slice(0, 16)
    const data = presenceData(input['data'])
    const joined = liveServerOf(this.#node).join(path, { id, caller, data, joinedMs: Date.now() })
    try {
      channel.onUpdate((value) => joined.update(presenceData(value)))
      channel.send({ type: 'subscribed', id: channel.id, value: id })
      await this.#watch(channel, (watcher) => this.#hub.watchPresence(path, watcher))
    } finally {
      joined.leave()
    }
  }

  async #watch(channel: LiveChannel, start: (watcher: Watcher) => Watch): Promise<void> {
    const { id, caller, controller } = channel
    const { signal } = controller
    signal.throwIfAborted()
    const roles = Object.freeze([...this.#node.apps.access.rolesOf(caller)])
    const resume = (): void => (signal.aborted ? undefined : watch.resume())
    const watch = start({
      viewer: Object.freeze({ id: caller.id, kind: caller.kind, roles }),
      send: (members) => signal.aborted || channel.offer(members, resume),
      stalled: (fault) => {
        channel.send({ type: 'stale', id, error: fault.toJSON() })
        this.#leaveIfCutOff(channel)
      },
      fail: (fault) => controller.abort(fault),
    })
    await once(signal, 'abort')
    watch.end()
    signal.throwIfAborted()
  }

  #leaveIfCutOff(channel: LiveChannel): void {
    if (this.#node.cluster?.mayAct === false) channel.redirect()
  }
}

async function* encoded(events: AsyncIterable<unknown>): AsyncGenerator {
  for await (const event of events) yield encodeReply(event, 'exact')
}

/** @throws {Fault} `request-invalid` */
function presenceData(json: unknown): unknown {
  if (JSON.stringify(json ?? null).length <= presenceCharactersMax) return decodePayload(json, 'exact')
  throw requestInvalid(`presence data may have ${presenceCharactersMax} characters of JSON`)
}

function notExposed(action: string, path: string): Fault {
  return new Fault(
    'access-denied',
    `Cannot run "${action}" on "${escapeText(path, 100)}": no app exposes it`,
    {
      hint: `Add "${action}" to a rule for this entity type in the app's "expose".`,
    },
  )
}

/** The client opens the operation again, with its new access. */
function accessChanged(): Fault {
  return new Fault('access-lost', 'Cannot continue: what the caller may see has changed', {
    hint: 'Repeat the request.',
  })
}
