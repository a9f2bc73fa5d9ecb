// Runs the council statements of untrusted nodes on a trusted one, with the authorization of the embedded council.
import { decodeCommand } from '../../../../runtime/cluster/commands/command-codec.ts'
import { mayPropose } from '../../../cluster/consensus/proposal-authorization.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { SqlBackend } from '../council/sql-backend.ts'
import { decodeMessage, encodeMessage, encodePage, parseRequest } from './proxy-protocol.ts'
import { KeyedLimit } from '../../../../runtime/base/keyed-limit.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Peers } from '../../../cluster/peers/peers.ts'
import type { Database } from '../database.ts'
import type { ProxyRequest, ProxyResult } from './proxy-protocol.ts'

/** Council requests of one untrusted node that a trusted node runs at once. Further ones are refused and retried. */
export const proxiedRequestsMax = 16

export interface CouncilProxyDeps {
  readonly database: Database
  readonly peers: Pick<Peers, 'kindOf' | 'sendTo'>
  facts(): ClusterFacts
  /** Applies everything that was committed before the call. */
  catchUp(): Promise<unknown>
  /** Whether a definition may run on untrusted nodes. */
  goesAnywhere(definition: string): boolean
}

export class CouncilProxy {
  readonly #deps: CouncilProxyDeps
  readonly #backend: SqlBackend
  /** By voter id, and separately for heartbeats, which a burst of proposals must not crowd out. */
  readonly #limit = new KeyedLimit(proxiedRequestsMax)

  constructor(deps: CouncilProxyDeps) {
    this.#deps = deps
    this.#backend = new SqlBackend(deps.database, {
      proposalLane: 'proxiedCouncil',
      logLane: 'proxiedCouncil',
      leaseLane: 'proxiedLease',
      pageEntries: 64,
      snapshotChunkBytes: 65_536,
    })
  }

  /** @returns false if the message is malformed */
  receive(from: number, bytes: Uint8Array): boolean {
    const message = decodeMessage(bytes)
    const request = message && parseRequest(message)
    if (message === undefined || request === undefined) return false
    void this.#admit(from, request, message.body).then(({ body, ...header }) => {
      const response = encodeMessage(message.number, { ...header, leaseMs: this.#backend.leaseMs }, body)
      this.#deps.peers.sendTo(from, 'council', response)
    })
    return true
  }

  async #admit(from: number, request: ProxyRequest, body: Uint8Array): Promise<ProxyResult> {
    using slot = this.#limit.acquire(`${from} ${request.type === 'heartbeat'}`)
    if (slot === undefined) return { error: 'unavailable' }
    try {
      return await this.#run(from, request, body)
    } catch {
      // `Database` logs the cause, which would tell the peer about the database.
      return { error: 'unavailable' }
    }
  }

  async #run(from: number, request: ProxyRequest, body: Uint8Array): Promise<ProxyResult> {
    switch (request.type) {
      case 'page':
        return encodePage(await this.#backend.readPage(request.applied))
      case 'snapshot': {
        const chunk = await this.#backend.readSnapshot(request.index, request.offset)
        return chunk === undefined ? {} : { result: chunk.isLast, body: chunk.bytes }
      }
      case 'propose':
        await this.#deps.catchUp()
        if (!this.#mayPropose(from, body)) return { error: 'forbidden' }
        return { result: await this.#backend.propose(request.id, body) }
      case 'heartbeat': {
        if (request.member > this.#deps.facts().lastMember) await this.#deps.catchUp()
        // Another node's lease is not renewed, and neither is that of a removed member.
        const member = this.#deps.facts().member(request.member)
        const own = member !== undefined && voterIdOf(member.peer) === from ? member.number : 0
        return { result: await this.#backend.renew(own, [], request.leaseMs) }
      }
    }
  }

  #mayPropose(from: number, command: Uint8Array): boolean {
    const { facts, goesAnywhere, peers } = this.#deps
    const decoded = decodeCommand(command)
    // The store has no replica sets, and one would make a root wait for its holder.
    if (decoded?.type === 'journal' || decoded?.type === 'replicas') return false
    return mayPropose({ facts: facts(), goesAnywhere }, { seat: from, kind: peers.kindOf(from) }, command)
  }
}
