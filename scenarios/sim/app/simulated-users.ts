// The real clients of a simulated app, and the part of each node's HTTP server that their sockets need.
import { anonymous } from '../../../node/commands/framework/access.ts'
import { ActorGateway } from '../../../node/server/http/actor-gateway.ts'
import { serviceUnavailable, toFault } from '../../../node/server/http/fault-status.ts'
import { LiveGateway } from '../../../node/server/http/live/live-gateway.ts'
import { OtherReleases } from '../../../node/server/http/other-releases.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { testAuthenticator } from '../../testing/app/test-server.ts'
import { TestUsers } from '../../testing/app/test-users.ts'
import { SimulatedSocket } from './simulated-socket.ts'
import { acceptSocket } from '../../../node/server/http/sockets/socket-endpoints.ts'
import { processClock } from '../../testing/process-context.ts'
import { SimulatedWire } from './simulated-wire.ts'
import { ClientMoves } from '../../../node/cluster/shutdown/client-moves.ts'
import { RequestGate } from '../../../node/cluster/shutdown/request-gate.ts'
import { simulatedServices } from '../../testing/simulated-service.ts'
import { note } from './timeline.ts'
import type { SimulatedService } from '../../testing/simulated-service.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { RequestSource } from '../../../node/server/http/limits/request-guard.ts'
import type { SocketRequest } from '../../testing/app/test-users.ts'
import type { Platform } from '../../../node/client/platform.ts'
import type { Caller } from '../../../node/commands/framework/access.ts'
import type { HttpContext } from '../../../node/server/http/http-context.ts'
import type { Node } from '../../../node/node.ts'
import type { Arena } from '../workloads/story.ts'

/** After this long, a client gives up a node that has not answered its upgrade. */
const handshakeMs = 5_000
const goingAway = 1001

export class SimulatedUsers implements Disposable {
  readonly sockets: SimulatedSocket[] = []
  /** Sockets to the app's own endpoints. */
  readonly wires: SimulatedWire[] = []
  readonly logins: TestUsers = new TestUsers(
    (id) => this.#platformOf(id),
    (request) => this.#openWire(request),
  )
  readonly #arena: Arena
  readonly #contexts = new Map<Node, HttpContext>()

  constructor(arena: Arena) {
    this.#arena = arena
  }

  callerOf(id: string | undefined): Caller {
    return this.logins.authenticate(encodeURIComponent(id ?? '')) ?? anonymous
  }

  get unanswered(): string[] {
    return this.sockets.filter(({ operations }) => operations.size > 0).flatMap((socket) => socket.unanswered)
  }

  /** Lets the node pass requests to nodes with another release, and take theirs, before it has a client. */
  meetOtherReleases(node: Node): void {
    const context = this.#contextOf(node)
    context.gateway.otherReleases = new OtherReleases(context)
    Object.assign(context, { otherReleases: context.gateway.otherReleases })
  }

  [Symbol.dispose](): void {
    this.logins[Symbol.dispose]()
  }

  #openWire({ url, protocols, headers }: SocketRequest): SimulatedWire {
    const arena = this.#arena
    const random = arena.random.fork(`socket ${this.wires.length}`)
    const wire = new SimulatedWire(arena, random)
    const server = arena.cluster.running[random.integer(Math.max(1, arena.cluster.running.length))]
    const request = { headers: { ...headers, 'sec-websocket-protocol': protocols.join() }, socket: {} }
    const accept = async (member: ClusterNode): Promise<void> => {
      try {
        const {
          protocol = protocols[0],
          entity,
          open,
        } = await acceptSocket(this.#contextOf(member.node), request as never, url)
        wire.entity = entity
        wire.open(member, protocol)
        open(wire.serverEnd)
      } catch (error) {
        note(arena, `socket ${url.pathname} → ${toFault(error).code}`)
        wire.reset()
      }
    }
    server?.clock.soon(() => void processClock.run(server.clock, accept, server))
    void arena.sleep(handshakeMs).then(() => wire.readyState === 0 && wire.reset())
    this.wires.push(wire)
    return wire
  }

  /** Each connection reaches some running node, as through a load balancer. */
  #platformOf(user: string | undefined): Platform {
    const arena = this.#arena
    const { clock } = arena.cluster
    const random = arena.random.fork(`client ${user}`)
    return {
      now: () => clock.now(),
      alarm: (atMs, run) => clock.alarm(atMs, run),
      random: () => random.next(),
      randomKey: () => randomId(random) + randomId(random),
      openSocket: () => {
        const { running } = arena.cluster
        const server = running[random.integer(Math.max(1, running.length))]
        const socket = new SimulatedSocket(arena, random, user)
        if (server === undefined) socket.close()
        else socket.connect(server, this.#contextOf(server.node))
        this.sockets.push(socket)
        return socket as never
      },
    }
  }

  /** Without the checks of origins and request rates, which belong to the real listener. */
  #contextOf(node: Node): HttpContext {
    const known = this.#contexts.get(node)
    if (known !== undefined) return known
    const { gate, clients } = serviceOf(node)
    const context = {
      node,
      gateway: new ActorGateway(node),
      live: new LiveGateway(node),
      authenticator: testAuthenticator(node, (token) => this.logins.authenticate(token)),
      guard: { checkRate: ignore, trustsOrigin: () => true, withAddress: (caller: Caller) => caller },
      listener: gate,
      clients,
      tokenOf: ({ headers }: RequestSource) => /^Bearer (.+)/.exec(headers.authorization ?? '')?.[1],
      report: toFault,
    } as unknown as HttpContext
    this.#contexts.set(node, context)
    return context
  }
}

function serviceOf(node: Node): SimulatedService {
  const known = simulatedServices.get(node)
  if (known !== undefined) return known
  const gate = new RequestGate(serviceUnavailable('stopping'))
  const service: SimulatedService = {
    gate,
    clients: new ClientMoves(gate, node.runtime.host.clock),
    sockets: new Set(),
    // New connections reach only the running nodes.
    closePort: () => Promise.resolve(),
    close() {
      service.clients.close()
      for (const socket of service.sockets) socket.close(goingAway)
    },
  }
  simulatedServices.set(node, service)
  return service
}

function ignore(): void {}
