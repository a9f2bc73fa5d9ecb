// Finds the live node with the latest records of an actor that has no replica set. Concurrent queries are batched.
import { emptyVersion, recordVersions } from './record-versions.ts'
import { isNewer } from '../resume-point.ts'
import { isTrusted, keepsJournal } from '../../../../runtime/cluster/state/member.ts'
import { recordsUnreachable } from '../../../hosting/thread-rpc/unavailable.ts'
import { recordVersionsCall } from '../mirror-calls.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { ReplicaVersion } from '../resume-point.ts'
import type { ReplicationContext } from '../replication-context.ts'

/** Roots per query. */
export const tracesAtOnceMax = 1_000

interface Query extends PromiseWithResolvers<Member | undefined> {
  readonly path: string
}

export class ReplicaQuery {
  readonly #context: ReplicationContext
  readonly #queued: Query[] = []

  constructor(context: ReplicationContext) {
    this.#context = context
  }

  /**
   * The member with the latest records, if newer than the local ones.
   * @throws {Fault} `records-unreachable` a member did not respond, so it may have newer ones
   */
  findLatest(path: string): Promise<Member | undefined> {
    const query = { path, ...Promise.withResolvers<Member | undefined>() }
    if (this.#queued.push(query) === 1) this.#context.clock.soon(() => void this.#flush())
    return query.promise
  }

  async #flush(): Promise<void> {
    const { facts, member, clock } = this.#context
    const queries = this.#queued.splice(0, tracesAtOnceMax)
    if (this.#queued.length > 0) clock.soon(() => void this.#flush())
    const self = facts().member(member())
    const mayQuery = self !== undefined && isTrusted(self)
    const others = [...facts().members()].filter(
      (one) => mayQuery && one !== self && isTrusted(one) && keepsJournal(one),
    )
    const [own, ...remote] = await Promise.all([
      // Unreadable local records lose against any other copy; without one, recovery reports the damage.
      recordVersions(
        this.#context,
        queries.map(({ path }) => path),
      ).catch(() => []),
      ...others.map((other) => this.#versionsOn(other, queries)),
    ])
    for (const [place, { resolve }] of queries.entries()) {
      let newest = own[place] ?? emptyVersion
      let holder: Member | undefined
      for (const [index, other] of others.entries()) {
        const version = remote[index]?.[place] ?? emptyVersion
        if (isNewer(version, newest)) [newest, holder] = [version, other]
      }
      resolve(holder)
    }
  }

  /** Rejects the queries if the member gives no valid response. */
  async #versionsOn({ number, name }: Member, queries: readonly Query[]): Promise<readonly ReplicaVersion[]> {
    let cause: unknown
    try {
      const response = await this.#context.calls.ask(
        number,
        recordVersionsCall,
        queries.map(({ path }) => path),
      )
      if (Array.isArray(response) && response.length === queries.length && response.every(isVersion))
        return response
    } catch (error) {
      cause = error
    }
    for (const { path, reject } of queries) reject(recordsUnreachable(path, name, cause))
    return []
  }
}

function isVersion(value: unknown): value is ReplicaVersion {
  const { epoch, records } = Object(value) as Partial<Record<keyof ReplicaVersion, unknown>>
  return typeof epoch === 'number' && typeof records === 'number'
}
