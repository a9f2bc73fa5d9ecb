// What other folders use of SQL. Its code is loaded by the first statement, so that other nodes pay nothing for it.
import { entityPath } from '../../../runtime/contracts/entity-key.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { SystemClock } from '../../platform/system/system-clock.ts'
import { throughOwnerChanges } from '../changes/owner-changes.ts'
import { liveHubOf } from '../live-views/live-hub.ts'
import { queryTimeoutMsDefault } from '../queries/index.ts'
import { definePeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { EngineLink, EngineOptions, SqlResult } from './engine/protocol.ts'
import type { NodeSql, Statement } from './node-sql.ts'

/** Takes the path of the erased actor. */
const eraseCall = definePeerCall<string, null>('eraseSql', { callers: 'trusted' })

type SqlNode = Parameters<typeof liveHubOf>[0]

interface SqlModules {
  readonly NodeSql: typeof NodeSql
  startEngine(this: void, options: EngineOptions): EngineLink
}

export class LazySql {
  /** Set by the test kit, for nodes with a simulated clock, which can wait neither for an import nor for a process. */
  static simulated: SqlModules | undefined = undefined
  readonly #node: SqlNode
  #loading: Promise<NodeSql> | undefined = undefined

  constructor(node: SqlNode) {
    this.#node = node
  }

  /** See `NodeSql.run`. */
  async run(statement: Statement): Promise<SqlResult> {
    return await (await (this.#loading ??= this.#load())).run(statement)
  }

  /** See `SqlSession.progress`. */
  async progress(): Promise<[type: string, loadedCount: number][]> {
    return (await this.#loading)?.progress ?? []
  }

  /** Starts to load the types that have `columns`. A simulated node loads them at their first use. */
  preload(types: readonly ActorDefinition[]): void {
    const kept = types.filter(({ spec }) => spec.columns !== undefined)
    if (kept.length > 0 && this.#node.runtime.host.clock instanceof SystemClock)
      void (this.#loading ??= this.#load()).then((sql) => sql.keep(kept))
  }

  serve({ calls }: Cluster): void {
    calls.serve(eraseCall, (path) => this.#eraseOwn(path))
  }

  /** Deletes the rows on all nodes. One that does not answer deletes them in its next catch-up. */
  async erase(path: string, cluster: Cluster | undefined): Promise<void> {
    const others = [...(cluster?.facts.members() ?? [])].filter(
      (one) => isTrusted(one) && one.number !== cluster?.member,
    )
    for (const { number } of others) cluster?.calls.ask(number, eraseCall, path).catch(() => undefined)
    await this.#eraseOwn(path)
  }

  async #eraseOwn(path: string): Promise<null> {
    ;(await this.#loading)?.erase(path)
    return null
  }

  async close(): Promise<void> {
    if (this.#loading !== undefined) (await this.#loading).close()
  }

  async #load(): Promise<NodeSql> {
    const node = this.#node
    const { clock } = node.runtime.host
    const { NodeSql: Loaded, startEngine } = (clock instanceof SystemClock
      ? undefined
      : LazySql.simulated) ?? {
      NodeSql: (await import('./node-sql.ts')).NodeSql,
      startEngine: (await import('./engine/engine-process.ts')).startEngineProcess,
    }
    return new Loaded({
      ...(await node.queries.changeSources()),
      startEngine,
      stateOf: (definition, key) =>
        throughOwnerChanges(clock, queryTimeoutMsDefault, () =>
          liveHubOf(node).read({ definition, key, path: entityPath(definition, key) }),
        ),
      pace: () => new Promise<void>((resolve) => clock.later(resolve)),
    })
  }
}
