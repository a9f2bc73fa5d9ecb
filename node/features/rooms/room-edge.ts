// Receives the output of rooms on the node that holds their sockets, and notices when a thread with rooms falls silent.
import { outOfContext } from '../../../runtime/cell/context.ts'
import { defineActor } from '../../../runtime/definitions/definition.ts'
import { withoutMessageContext } from '../../../runtime/cell/hook.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { AppClock } from '../../platform/app-clock.ts'
import { reportGone } from './edge-channel.ts'
import { RoomLink } from './room-link.ts'
import { beatMs } from './room-protocol.ts'
import { inAllTenants } from '../../../runtime/cell/tenants/scope.ts'
import type { NodeAccess } from '../../../runtime/definitions/actor.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Watch } from '../live-views/live-hub.ts'
import type { Watcher } from '../live-views/shared-value.ts'
import type { AttributesBySocket, AttributesRequest, Batch, EdgeId, LinkId } from './room-protocol.ts'

/** A channel that is silent for this long may have lost its thread or node. */
const silenceMs = 2 * beatMs
/** A check of silence that is this late waits as long again. */
const catchUpMs = 100

type EdgeNode = Pick<NodeAccess, 'spawn'> & { readonly runtime: { readonly host: Host } }

const edges = new WeakMap<EdgeNode, Promise<RoomEdge>>()

/** @throws {Fault} those of `spawn` */
export function roomEdgeOf(node: EdgeNode): Promise<RoomEdge> {
  const edge = edges.get(node) ?? outOfContext(() => openEdge(node))
  edges.set(node, edge)
  return edge
}

async function openEdge(node: EdgeNode): Promise<RoomEdge> {
  let edge: RoomEdge | undefined
  const definition = defineActor('room-edge', {
    moves: false,
    internal: true,
    on: {
      batch: (_, batch: Batch) => edge?.receive(batch),
      attributes: (_, request: AttributesRequest) => edge?.attributesOf(request),
    },
  })
  try {
    const ref = await node.spawn(definition, { place: 'main', restart: 'temporary' })
    edge = new RoomEdge(node.runtime.host, ref.path)
    ref.watch(() => {
      edges.delete(node)
      edge?.close()
    })
    return edge
  } catch (error) {
    edges.delete(node)
    throw error
  }
}

export class RoomEdge {
  readonly #host: Host
  readonly #clock: AppClock
  readonly #id: EdgeId
  /** By the room's path. */
  readonly #links = new Map<string, RoomLink>()
  readonly #channels = new Map<string, { next: number; heardMs: number }>()
  /** Links that a room still uses, and is being told about. */
  readonly #reported = new Set<LinkId>()
  #lastLink = 0

  constructor(host: Host, path: string) {
    this.#host = host
    this.#clock = new AppClock(host.clock)
    this.#id = `${path} ${randomId(host.random)}`
  }

  /** Join or watch it at once: a link ends when it has no user. */
  linkTo(path: string): RoomLink {
    const link =
      this.#links.get(path) ??
      new RoomLink(this.#host, path, `${this.#id} ${++this.#lastLink}`, () => this.#links.delete(path))
    this.#links.set(path, link)
    return link
  }

  /** Watches a view that the entity's own thread computes. */
  watch(path: string, watcher: Watcher): Watch {
    let current = this.linkTo(path).watch(watcher)
    const resume = (): void => {
      const previous = current
      current = this.linkTo(path).watch(watcher)
      previous.end()
    }
    const catchUp: Watch['catchUp'] = () => current.catchUp()
    return { resume, refresh: resume, catchUp, end: () => current.end() }
  }

  receive(batch: Batch): EdgeId {
    // What the sockets do in response must not count as a part of this actor's message.
    withoutMessageContext(this.#host, () => inAllTenants(this.#host, () => this.#deliver(batch)))
    return this.#id
  }

  attributesOf({ path, link: id }: AttributesRequest): AttributesBySocket {
    const link = this.#links.get(path)
    return link?.id === id ? link.attributes() : new Map()
  }

  close(): void {
    for (const link of this.#links.values()) link.end()
  }

  #deliver({ channel, number, parcels }: Batch): void {
    const known = this.#channels.get(channel)
    this.#channels.set(channel, { next: number + 1, heardMs: this.#clock.now() })
    if (known === undefined) this.#checkSilence(channel)
    for (const parcel of parcels) {
      const [path, id] = parcel
      const link = this.#links.get(path)
      if (link?.id === id) link.order.receive(parcel, channel)
      else if (parcel[4].type !== 'end') this.#report(path, id)
    }
    if (number === (known?.next ?? 0)) return
    // The missing batch may also have begun a session for a room that was passivated elsewhere.
    for (const link of this.#links.values())
      if (link.order.channel === channel || !link.order.isRunning) link.probe()
  }

  #report(path: string, link: LinkId): void {
    if (this.#reported.has(link)) return
    this.#reported.add(link)
    void reportGone(this.#host, path, link).then(() => this.#reported.delete(link))
  }

  /** A probe activates a room whose owner is lost. If the thread was only busy, nothing ends. */
  #checkSilence(channel: string, hasCaughtUp = false): void {
    const leftMs = (this.#channels.get(channel)?.heardMs ?? 0) + silenceMs - this.#clock.now()
    if (leftMs >= 1) return void this.#clock.after(leftMs, () => this.#checkSilence(channel))
    // This thread was busy itself, so the heartbeat may be unread. Probing every room would add to its load.
    if (leftMs < -catchUpMs && !hasCaughtUp)
      return void this.#clock.after(catchUpMs, () => this.#checkSilence(channel, true))
    this.#channels.delete(channel)
    for (const link of this.#links.values()) if (link.order.channel === channel) link.probe()
  }
}
