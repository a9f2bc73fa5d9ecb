// Serves a client's watches, live queries, presence and event feeds, limited to what the apps expose.
import { decide, rulesFor } from '../../../apps/access-decision.ts'
import { standingOf, stillStands } from './standing-decision.ts'
import { ChannelWatcher } from './channel-watcher.ts'
import { hash } from 'node:crypto'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { toExactJson } from '../../../../transports/codec/exact-json.ts'
import { liveHubOf } from '../../../features/live-views/live-hub.ts'
import { clockOf } from '../../../features/live-views/live-node.ts'
import { liveServerOf } from '../../../features/live-views/live-server.ts'
import { planQuery, queryInvalid } from '../../../features/queries/index.ts'
import { readName } from '../client-message.ts'
import { queryAsClient, acceptQuery } from '../query-gateway.ts'
import { encodeReply } from '../value-codec.ts'
import { acceptRead } from './watched-read.ts'
import { roomEdgeOf } from '../../../features/rooms/room-edge.ts'
import { readPresenceData } from '../rooms/presence-data.ts'
import { Seat } from '../rooms/seat.ts'
import { SeatGuard } from './seat-guard.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { SelfChecks } from '../../../apps/self-checks.ts'
import { hasOwnLogin } from '../../../apps/room-doors.ts'
import { tenantRolesOf } from '../../../commands/framework/access.ts'
import type { CheckOccasion } from '../../../apps/self-checks.ts'
import type { Rule } from '../../../apps/access-rules.ts'
import type { Presence } from '../../../features/live-views/live-server.ts'
import type { StandingDecision } from './standing-decision.ts'
import type { LiveChannel } from './live-channel.ts'
import type { Subject } from './delivery-guard.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { JsonObject } from '../json.ts'
import type { LiveEntity } from '../../../features/live-views/state-replica.ts'
import type { Node } from '../../../node.ts'
import type { Computed, LiveHub, Watch } from '../../../features/live-views/live-hub.ts'
import type { Watcher } from '../../../features/live-views/shared-value.ts'

/** Watchers ask the nodes at different moments, so both nodes list a client that moves for this long. */
const presenceOverlapMs = 2_000

export type LiveType = 'watch' | 'watch-query' | 'watch-read' | 'presence' | 'events'

export class LiveGateway {
  readonly #node: Node
  readonly #hub: LiveHub

  constructor(node: Node) {
    this.#node = node
    this.#hub = liveHubOf(node)
  }

  /**
   * A feed of events runs until the operation is aborted. The others return once they are open, and end with it.
   * @throws {Fault} `request-invalid` `auth-required` `access-denied`
   */
  async serve(type: LiveType, input: JsonObject, channel: LiveChannel): Promise<void> {
    this.#requireTrust()
    if (type === 'watch-query') return await this.#watchQuery(input, channel)
    if (type === 'watch-read') return await this.#watchRead(input, channel)
    if (type === 'events') return await this.#events(input, channel)
    const { entity, entered } = await this.#accept(type, input, channel)
    if (type === 'watch') return this.#watch(channel, await this.#viewsOf(entity), entered)
    await this.#presence(entity, input, channel)
  }

  /** The exact JSON of the first value that a watch would get. @throws {Fault} as `serve`, or the cause of an outage */
  async readView(caller: Caller, input: JsonObject): Promise<unknown> {
    this.#requireTrust()
    const { entity, subject, entered } = await this.#accept('watch', input, { caller, follow() {} })
    const first = Promise.withResolvers<string>()
    const watch = (await this.#viewsOf(entity))({
      viewer: viewerOf(this.#node, caller, entered),
      send(members) {
        first.resolve(members)
        return true
      },
      stalled: first.reject,
      fail: first.reject,
    })
    const members = await first.promise.finally(() => watch.end())
    if (subject.decidesAccess(caller)) await subject.recheck(caller, 'delivery')
    return (JSON.parse(`{${members}}`) as { patch: ['set', unknown] }).patch[1]
  }

  async #viewsOf(entity: LiveEntity): Promise<(watcher: Watcher) => Watch> {
    if (!hasTransient(entity)) return (watcher) => this.#hub.watchView(entity, watcher)
    const edge = await roomEdgeOf(this.#node)
    return (watcher) => edge.watch(entity.path, watcher)
  }

  #requireTrust(): void {
    if (this.#node.cluster?.trustedPeers.isTrusted === false && this.#node.cluster.mayAct)
      throw new Fault('call-forbidden', 'Cannot serve live data: this node is not trusted', {
        hint: 'Connect to a trusted node.',
      })
  }

  /** `names` are the events that the caller may read. */
  async #accept(
    operation: 'watch' | 'events' | 'presence',
    input: JsonObject,
    channel: Pick<LiveChannel, 'caller' | 'follow'> & Partial<Pick<LiveChannel, 'seats'>>,
  ): Promise<{ entity: LiveEntity; names: string[]; subject: Subject; entered: Caller | undefined }> {
    const [name, key] = [readName('type', input['type']), input['key'] as string]
    const path = entityPath({ name }, key)
    const { definition } = this.#node.entityManager.register.get(name) ?? {}
    const isSecondDoor = operation === 'presence' && hasOwnLogin(name, this.#node.apps.running)
    const offered = rulesFor(this.#node, { caller: channel.caller, operation, path, isSecondDoor })
    if (definition === undefined || offered.length === 0)
      throw notExposed(operation, path, isSecondDoor ? 'seats' : operation)
    const selfChecks = new SelfChecks(this.#node.runtime.host.random)
    const guard = new SeatGuard(this.#node, path, channel.seats)
    let entered: Caller | undefined
    const onEntry = (now: Caller): void => {
      entered ??= now
      // The view was computed for the earlier roles.
      if (operation === 'watch' && tenantRolesOf(now).join() !== tenantRolesOf(entered).join())
        throw accessChanged()
    }
    let standing: StandingDecision | undefined
    const authorize = async (caller: Caller, occasion?: CheckOccasion): Promise<Rule[]> => {
      let rules =
        standing !== undefined && stillStands(this.#node, caller, standing) ? [standing.rule] : undefined
      if (rules === undefined) {
        const attempt = {
          caller,
          operation,
          path,
          isSecondDoor,
          onSelfReference: selfChecks.begin(occasion),
          onEntry,
        }
        rules = await decide(this.#node, attempt)
        standing = standingOf(this.#node, attempt, rules)
      }
      return operation === 'presence' ? rules : await guard.narrow(rules, caller)
    }
    const allowing = await authorize(channel.caller)
    const names = operation === 'events' ? eventsOf(allowing, offered) : []
    const recheck: Subject['recheck'] =
      operation !== 'events'
        ? authorize
        : async (caller, occasion) => {
            const now = eventsOf(await authorize(caller, occasion), offered)
            if (!names.every((one) => now.includes(one))) throw accessChanged()
          }
    const entity = { definition, key, path }
    // The list of present clients is not the entity's data, and changes with every cursor.
    const checksDeliveries = (selfChecks.isUsed || entered !== undefined) && operation !== 'presence'
    const subject: Subject = {
      path,
      recheck,
      decidesAccess: (caller) => checksDeliveries || guard.mustAskRoom(caller),
      mayOvertake: operation === 'events' || (operation === 'watch' && !hasTransient(entity)),
    }
    channel.follow(subject)
    return { entity, names, subject, entered }
  }

  async #events(input: JsonObject, channel: LiveChannel): Promise<void> {
    const { entity, names } = await this.#accept('events', input, channel)
    const events = this.#hub.events({
      entity,
      names,
      after: input['after'] ?? 'start',
      signal: channel.controller.signal,
      started: (value) => channel.send({ type: 'subscribed', id: channel.id, value }),
      confirmed: () => channel.confirmed(),
      stalled: () => channel.leaveIfCutOff(),
    })
    await channel.stream(encoded(events))
  }

  async #watchQuery(input: JsonObject, channel: LiveChannel): Promise<void> {
    const accept = async (
      caller: Caller,
    ): Promise<Awaited<ReturnType<typeof acceptQuery>> & { text: string }> => {
      const accepted = await acceptQuery(this.#node, caller, input)
      const viewer = accepted.mayShow && JSON.stringify([caller, accepted.tenantRoles])
      return {
        ...accepted,
        text: JSON.stringify(toExactJson([accepted.query, accepted.scope, accepted.hidden, viewer])),
      }
    }
    const { type, query, scope, hidden, mayShow, redact, text } = await accept(channel.caller)
    const plan = planQuery(type, query, scope)
    if (plan.staleMs > 0) throw queryInvalid('a live query is always current, so it takes no staleMs')
    const entersTenant = plan.tenant !== undefined
    // No write announces the end of a build, so only entities that cannot be indexed may be missing.
    const current = { ...query, allowIncomplete: false }
    const skipped = plan.allowIncomplete ? () => undefined : undefined
    const watched: Computed = {
      name: `${type} ${text}`,
      compute: (dependencies) =>
        dependencies.query(type, plan, (dependsOn) =>
          queryAsClient(this.#node, type, current, { scope, hidden, mayShow, dependsOn, skipped }).then(
            redact,
          ),
        ),
    }
    this.#watch(channel, (watcher) => {
      const watch = this.#hub.watchComputed(watched, watcher)
      recheckOn(channel, entersTenant, async (caller, occasion) => {
        if ((await accept(caller)).text !== text) throw accessChanged()
        // The answers of `allows` change without a write to this type.
        if (mayShow !== undefined && occasion !== 'delivery') watch.refresh()
      })
      return watch
    })
  }

  async #watchRead(input: JsonObject, channel: LiveChannel): Promise<void> {
    const read = await acceptRead(this.#node, channel.caller, input)
    recheckOn(channel, read.isInTenant, async (caller) => {
      const hasSameRoles = await read.authorize(caller)
      if (!hasSameRoles || JSON.stringify(caller) !== JSON.stringify(channel.caller)) throw accessChanged()
    })
    this.#watch(channel, (watcher) => read.watch(watcher))
  }

  async #presence(entity: LiveEntity, input: JsonObject, channel: LiveChannel): Promise<void> {
    const { id: caller } = channel.caller
    // Other clients see only the digest, so they cannot take the client's place.
    const id = hash('sha256', `${readName('client', input['client'])} ${caller}`, 'base64url').slice(0, 16)
    const { forClients: data, forRoom } = await this.#readData(input['data'], entity, channel)
    const { path, definition } = entity
    if (!definition.isRoom || definition.spec.connections === undefined)
      return this.#listPresent(entity, { id, caller, data }, channel)
    const secret = input['secret'] ? readName('secret', input['secret']) : undefined
    const edge = await roomEdgeOf(this.#node)
    channel.controller.throwIfAborted()
    const seat = new Seat(this.#node, channel, { entity, link: edge.linkTo(path), id, data: forRoom, secret })
    channel.seated(seat)
    channel.atEnd(seat)
    await unlessAborted(channel.controller, seat.admission())
    this.#listPresent(entity, { id, caller, data }, channel, seat)
  }

  #readData(json: unknown, entity: LiveEntity, { caller }: LiveChannel): ReturnType<typeof readPresenceData> {
    return readPresenceData(json, entity, this.#node.apps.access.hasRole(caller, 'operate'))
  }

  #listPresent(
    entity: LiveEntity,
    { id, caller, data }: Omit<Presence, 'joinedMs'>,
    channel: LiveChannel,
    seat?: Seat,
  ): void {
    const { path } = entity
    const joined = liveServerOf(this.#node).join(path, {
      id,
      caller,
      data,
      joinedMs: this.#node.runtime.host.clock.wall(),
    })
    channel.atEnd({
      end: () => {
        if (channel.hasMoved()) clockOf(this.#node).after(presenceOverlapMs, () => joined.leave())
        else joined.leave()
      },
    })
    // A schema may be asynchronous.
    channel.onUpdate((json) => {
      const update = async (): Promise<void> => {
        const { forClients, forRoom } = await this.#readData(json, entity, channel)
        if (channel.controller.aborted) return
        seat?.update(forRoom)
        joined.update(forClients)
      }
      channel.inOrder(path, update).catch((error: unknown) => channel.controller.abort(error))
    })
    if (seat === undefined) channel.send({ type: 'subscribed', id: channel.id, value: id })
    this.#watch(channel, (watcher) => this.#hub.watchPresence(path, watcher))
  }

  #watch(channel: LiveChannel, start: (watcher: Watcher) => Watch, entered?: Caller): void {
    channel.controller.throwIfAborted()
    const { watch } = new ChannelWatcher(channel, viewerOf(this.#node, channel.caller, entered), start)
    channel.atEnd(watch)
    channel.markable(watch.catchUp)
  }
}

/** In a tenant, the check also precedes each delivery, so that a removed member gets nothing that was written later. */
function recheckOn(channel: LiveChannel, isInTenant: boolean, recheck: Subject['recheck']): void {
  if (isInTenant) channel.follow({ path: '', decidesAccess: () => true, mayOvertake: false, recheck })
  else channel.recheck(recheck)
}

/** @param entered the caller with its roles in the entity's tenant, if it has one */
export function viewerOf({ apps }: Node, caller: Caller, entered: Caller | undefined): Watcher['viewer'] {
  const roles = Object.freeze([...apps.access.rolesOf(entered ?? caller)])
  return Object.freeze({
    id: caller.id,
    kind: caller.kind,
    roles,
    ...(entered && { tenantRoles: tenantRolesOf(entered) }),
  })
}

/** An operator needs no rule, and gets all the events that are offered. */
function eventsOf(allowing: readonly Rule[], offered: readonly Rule[]): string[] {
  return (allowing.length > 0 ? allowing : offered).flatMap(({ events = [] }) => events)
}

function hasTransient({ definition }: LiveEntity): boolean {
  return definition.isRoom && definition.spec.transient !== undefined
}

async function* encoded(events: AsyncIterable<unknown>): AsyncGenerator {
  for await (const event of events) yield encodeReply(event, 'exact')
}

function notExposed(action: string, path: string, key: string): Fault {
  return new Fault(
    'access-denied',
    `Cannot run "${action}" on "${escapeText(path, 100)}": no app exposes it`,
    {
      hint: `Add "${key}" to a rule for this entity type in the app's "access".`,
    },
  )
}

/** The client opens the operation again, with its new access. */
function accessChanged(): Fault {
  return new Fault('access-lost', 'Cannot continue: what the caller may see has changed', {
    hint: 'Repeat the request.',
  })
}
