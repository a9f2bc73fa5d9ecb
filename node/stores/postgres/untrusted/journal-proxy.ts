// Runs the journal statements of untrusted nodes on a trusted one. It keeps no claims, so any trusted node can
// serve a retry.
import { isClaimedByUntrusted } from '../../../../runtime/cluster/state/home.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../../runtime/faults/declaration.ts'
import { SqlJournalBackend } from '../journal/sql-journal-backend.ts'
import { claimRejected } from '../journal/writer.ts'
import { journalCall } from './journal-protocol.ts'
import { KeyedLimit } from '../../../../runtime/base/keyed-limit.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Database } from '../database.ts'
import type { BatchRows, StoredBatch } from '../journal/journal-backend.ts'
import type { JournalRequest } from './journal-protocol.ts'

/** Journal reads, and separately writes, of one untrusted node that a trusted node runs at once. Further ones are retried. */
export const proxiedJournalRequestsMax = 4

const endedHeadsMax = 100

/** The untrusted node retries, perhaps through another trusted one. */
const queryOptions = { lane: 'proxiedJournal', retryMs: 0 } as const

export interface JournalProxyDeps {
  readonly database: Database
  readonly cluster: Pick<Cluster, 'facts' | 'councilClient' | 'isEntity' | 'calls' | 'peerRpc'>
  readonly codec: CommitCodec
}

export class JournalProxy {
  readonly #deps: JournalProxyDeps
  readonly #backend: SqlJournalBackend
  readonly #limit = new KeyedLimit(proxiedJournalRequestsMax)

  constructor(deps: JournalProxyDeps) {
    this.#deps = deps
    this.#backend = new SqlJournalBackend(deps.database, {
      write: queryOptions,
      read: queryOptions,
      lookup: queryOptions,
    })
  }

  start(): void {
    const { calls, peerRpc } = this.#deps.cluster
    calls.serve(journalCall, (request, member) => this.#admit(request, member))
    peerRpc.checkSpawnName = (name, member) => this.#checkSpawnName(name, member)
  }

  /** An untrusted node's root must not recover the records that an earlier actor left under its name. */
  async #checkSpawnName(name: string, member: number): Promise<void> {
    const caller = this.#deps.cluster.facts.member(member)
    if (caller !== undefined && isTrusted(caller)) return
    const heads = await this.#backend.headsUnder([name], '', endedHeadsMax).catch((error: unknown) => {
      throw withoutDetails(error)
    })
    if (heads.length < endedHeadsMax && heads.every(({ isEnded }) => isEnded)) return
    throw new Fault(
      'name-has-records',
      `Cannot spawn "${escapeText(name, 100)}" for an untrusted node: the name has stored records`,
      {
        hint: 'Use another name, or spawn it from a trusted node.',
      },
    )
  }

  async #admit(request: JournalRequest, member: number): Promise<unknown> {
    const isWrite = request.type === 'append' || request.type === 'claim'
    using slot = this.#limit.acquire(`${member} ${isWrite}`)
    if (slot === undefined) throw unavailable()
    try {
      // The root may have just moved to or from the caller.
      await this.#deps.cluster.councilClient.council.read()
      return await this.#run(request, member)
    } catch (error) {
      throw withoutDetails(error)
    }
  }

  async #run(request: JournalRequest, member: number): Promise<unknown> {
    const mayUse = ({ id }: { readonly id: string }): boolean => this.#mayUse(id, member)
    if ('id' in request && !mayUse(request)) throw claimRejected(request.id)
    switch (request.type) {
      case 'claim': {
        const claims = request.ids.map((id) => ({ id, epoch: undefined, member }))
        const unused = request.unused.map(({ id, epoch }) => ({ id, epoch }))
        return await this.#backend.claim(claims.filter(mayUse), unused.filter(mayUse))
      }
      case 'append':
        return await this.#append(request, mayUse)
      case 'replay':
        return await this.#backend.replay(request)
      case 'read':
        return await this.#backend.read(request.id, request, request.countMax)
      case 'find':
        return await this.#backend.find(request.id, request.tag)
      case 'head':
        return await this.#backend.head(request.id)
      case 'heads': {
        const roots = Array.from(this.#deps.cluster.facts.homesOf(member), ({ top }) => top)
        const usable = roots.filter((id) => mayUse({ id }))
        return (await this.#backend.headsUnder(usable, request.after, request.countMax)).filter(mayUse)
      }
    }
  }

  async #append(rows: BatchRows, mayUse: (actor: { readonly id: string }) => boolean): Promise<StoredBatch> {
    const forbidden = rows.actors.filter(({ head }) => !mayUse(head)).map(({ head }) => head.id)
    const actors = rows.actors.filter(({ head }) => mayUse(head))
    const records = rows.records.filter(mayUse)
    // An unreadable record would stop every projection of the cluster.
    for (const { body } of records) this.#deps.codec.decode(body)
    const { rejected } = await this.#backend.append({ actors, records }, () => {})
    // Positions would reveal how much the rest of the cluster writes.
    return { rejected: [...forbidden, ...rejected], stored: 0, lastPosition: 0 }
  }

  /** Any node may claim a free name, so owning a root is not enough: a trusted node must have started it. */
  #mayUse(id: string, member: number): boolean {
    const { cluster } = this.#deps
    const home = cluster.facts.under(id)
    return home?.member === member && !isClaimedByUntrusted(home) && !cluster.isEntity(id)
  }
}

/** `Database` logs its faults, which would tell the peer about the database. */
function withoutDetails(error: unknown): Fault {
  if (!Fault.is(error)) return failed()
  if (error.code === 'journal-fenced') return error
  return error.code === 'council-unreachable' || hasTrait(error, 'database') ? storeFault(error) : failed()
}

function storeFault({ code }: Fault): Fault {
  return code === 'store-failed' ? failed() : unavailable()
}

function unavailable(): Fault {
  return new Fault('journal-proxy-busy', 'Cannot use the journal through this node now', {
    hint: 'Retry, perhaps through another trusted node.',
  })
}

function failed(): Fault {
  return new Fault('store-failed', 'Cannot use the journal: a record is malformed, or its statement failed', {
    hint: 'Run the same version on all nodes, and read the logs of the trusted ones.',
  })
}
