// The council backend of an untrusted node: it sends each operation to a trusted node, and has no database credentials.
import { forbidden } from '../../../../runtime/cluster/council/council-faults.ts'
import { isTrustedKind } from '../../../cluster/consensus/proposal-authorization.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { SeedDialer } from '../../../cluster/discovery/seed-dialer.ts'
import { storeDialTargets } from '../../../cluster/discovery/store-targets.ts'
import { storeLeaseMsDefault } from '../../../store-options.ts'
import { decodeMessage, decodePage, encodeMessage } from './proxy-protocol.ts'
import type { Alarm } from '../../../../runtime/contracts/clock.ts'
import type { ClusterDeps } from '../../../cluster/cluster-deps.ts'
import type { Peers } from '../../../cluster/peers/peers.ts'
import type { CouncilBackend, HeartbeatResult, LogPage, SnapshotChunk } from '../council/council-backend.ts'
import type { ProxyMessage, ProxyRequest } from './proxy-protocol.ts'

/** An unanswered request also goes to the next trusted node after this time, well within the shortest lease. */
const resendMs = 400
const sendsMax = 10

export interface RemoteBackendDeps extends Pick<ClusterDeps, 'clock' | 'random' | 'seeds' | 'book'> {
  readonly peers: Peers
}

export class RemoteBackend implements CouncilBackend {
  readonly #deps: RemoteBackendDeps
  readonly #dialer: SeedDialer
  readonly #pending = new Map<number, PromiseWithResolvers<ProxyMessage>>()
  /** The voter id of the node that responded last. */
  #preferred: number | undefined
  #leaseMs: number | undefined
  #lastNumber: number

  constructor(deps: RemoteBackendDeps) {
    const { clock, random, peers } = deps
    this.#deps = deps
    // A late response to this node's previous process must not match a request.
    this.#lastNumber = random.integer(2 ** 32) * 2 ** 16
    this.#dialer = new SeedDialer({
      clock,
      random: random.fork('trusted nodes'),
      targets: () => (this.isConnected ? [] : storeDialTargets(deps.seeds, deps.book)),
      handshake: (target) => peers.handshake(target),
    })
    this.#dialer.start()
  }

  /** Set by the first response, which precedes the join. */
  get leaseMs(): number {
    return this.#leaseMs ?? storeLeaseMsDefault
  }

  get isConnected(): boolean {
    return this.#proxies().length > 0
  }

  async propose(id: string, command: Uint8Array): Promise<number> {
    return (await this.#call({ type: 'propose', id }, command)).header['result'] as number
  }

  async readPage(applied: number): Promise<LogPage> {
    const { header, body } = await this.#call({ type: 'page', applied })
    return decodePage(header['result'], body)
  }

  async readSnapshot(index: number, offset: number): Promise<SnapshotChunk | undefined> {
    const { header, body } = await this.#call({ type: 'snapshot', index, offset })
    return header['result'] === undefined ? undefined : { bytes: body, isLast: header['result'] === true }
  }

  async heartbeat(member: number): Promise<HeartbeatResult> {
    const { header } = await this.#call({ type: 'heartbeat', member, leaseMs: this.leaseMs })
    return header['result'] as HeartbeatResult
  }

  receive(from: number, bytes: Uint8Array): boolean {
    const message = isTrustedKind(this.#deps.peers.kindOf(from)) ? decodeMessage(bytes) : undefined
    if (message === undefined) return false
    const { error, leaseMs } = message.header
    const pending = this.#pending.get(message.number)
    this.#leaseMs ??= leaseMs as number
    // After `unavailable`, the request goes to the next node as if there had been no response.
    if (pending === undefined || error === 'unavailable') return true
    this.#preferred = from
    if (error === 'forbidden') pending.reject(forbidden('Cannot commit a command'))
    else pending.resolve(message)
    return true
  }

  close(): void {
    this.#dialer.close()
    for (const { reject } of this.#pending.values()) reject(new Error('The node is stopping'))
  }

  async #call(request: ProxyRequest, body?: Uint8Array): Promise<ProxyMessage> {
    const { clock, random, peers } = this.#deps
    const number = ++this.#lastNumber
    const response = Promise.withResolvers<ProxyMessage>()
    const bytes = encodeMessage(number, request, body)
    let alarm: Alarm | undefined
    const send = (count: number): void => {
      const proxies = this.#proxies()
      if (proxies.length === 0 || count === sendsMax)
        return response.reject(new Error('No trusted node with access to the store responded'))
      if (!proxies.includes(this.#preferred ?? 0)) this.#preferred = proxies[random.integer(proxies.length)]
      const next = (proxies.indexOf(this.#preferred ?? 0) + count) % proxies.length
      peers.sendTo(proxies[next] ?? 0, 'council', bytes)
      alarm = clock.alarm(clock.now() + resendMs, () => send(count + 1))
    }
    this.#pending.set(number, response)
    try {
      send(0)
      return await response.promise
    } finally {
      alarm?.cancel()
      this.#pending.delete(number)
    }
  }

  /** Voter ids of the connected trusted nodes. */
  #proxies(): number[] {
    const connected = [...this.#deps.peers.connections].filter(
      ({ kind, line }) => line.isAttached && isTrustedKind(kind),
    )
    return connected.map(({ peer }) => voterIdOf(peer))
  }
}
