// Carries a test's HTTP requests, such as webhooks, to the routes of some running node.
import { outOfContext } from '../../../runtime/cell/context.ts'
import { fetchOver } from '../../testing/app/http-messages.ts'
import { openTestServer } from '../../testing/app/test-server.ts'
import { processClock } from '../../testing/process-context.ts'
import { connectInMemory } from '../substitutes/memory-http.ts'
import { connectionFailure } from '../../testing/app/service-table.ts'
import { note } from './timeline.ts'
import type { Socket } from 'node:net'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Authenticate, TestServer } from '../../testing/app/test-server.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'

/** How soon a client notices that its node's process has ended. */
const resetMs = 250

export class SimulatedRoutes {
  /** Requests without a response. */
  pending = 0
  readonly #arena: Arena
  readonly #random: Random
  readonly #authenticate: Authenticate
  readonly #servers = new Map<ClusterNode, Promise<TestServer>>()

  constructor(arena: Arena, authenticate: Authenticate) {
    this.#arena = arena
    this.#random = arena.random.fork('routes')
    this.#authenticate = authenticate
  }

  async send(request: Request): Promise<Response> {
    const arena = this.#arena
    let outcome = 'connection lost'
    this.pending++
    try {
      await arena.sleep(1 + this.#random.integer(30))
      const { running } = arena.cluster
      const member = running[this.#random.integer(Math.max(1, running.length))]
      if (member === undefined) throw connectionFailure('ECONNREFUSED')
      const response = await fetchOver(() => this.#connect(member), request)
      if (arena.troubles.includes('client-lossy') && this.#random.next() < 0.3)
        throw connectionFailure('ECONNRESET')
      outcome = String(response.status)
      return response
    } finally {
      this.pending--
      note(arena, `request ${request.method} ${new URL(request.url).pathname} → ${outcome}`)
    }
  }

  #connect(member: ClusterNode): Socket {
    const { cluster } = this.#arena
    const socket = connectInMemory({ client: cluster.clock, server: member.clock }, (request, response) => {
      const serve = async (): Promise<void> => (await this.#serverOf(member)).onRequest(request, response)
      outOfContext(() => processClock.run(member.clock, serve)).catch((error: unknown) => {
        this.#arena.flaw(`the routes cannot be served: ${String(error)}`)
        response.destroy()
      })
    })
    void this.#resetWithProcess(socket, member)
    return socket
  }

  #serverOf(member: ClusterNode): Promise<TestServer> {
    const server = this.#servers.get(member) ?? openTestServer(member.node, this.#authenticate)
    this.#servers.set(member, server)
    return server
  }

  async #resetWithProcess(socket: Socket, { clock }: ClusterNode): Promise<void> {
    while (!socket.destroyed && clock.life !== 'dead') await this.#arena.sleep(resetMs)
    socket.destroy()
  }
}
