// The names that each member's code knows. They are fetched on demand, so a cluster with one release sends nothing.
import { isOpen, isTrusted } from '../../../runtime/cluster/state/member.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { definePeerCall } from '../peer-calls/peer-call.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

const fetchTimeoutMs = 1_000
/** A running node can load more code. */
const keptMs = 10_000

export interface CodeCatalog {
  /** The message names of each definition, by `name@version`. */
  readonly messages: ReadonlyMap<string, readonly string[]>
  /** The apps' commands and reads, by app. */
  readonly commands: ReadonlyMap<string, readonly string[]>
}

export interface PeerCatalog extends CodeCatalog {
  readonly member: Member
}

const catalogCall = definePeerCall<null, CodeCatalog>('code-catalog', { callers: 'trusted' })

export interface CatalogContext {
  readonly facts: ClusterFacts
  readonly member: number
  readonly calls: PeerCalls
}

export class CodeCatalogs {
  readonly #cluster: CatalogContext
  readonly #deps: Pick<ClusterDeps, 'clock' | 'definitions'>
  readonly #fetched = new Map<
    number,
    { readonly atMs: number; readonly catalog: Promise<CodeCatalog | undefined> }
  >()

  constructor(cluster: CatalogContext, deps: Pick<ClusterDeps, 'clock' | 'definitions'>) {
    this.#cluster = cluster
    this.#deps = deps
    cluster.calls.serve(catalogCall, () => this.own())
  }

  own(): CodeCatalog {
    const { definitions } = this.#deps
    const loaded = definitions.list().map(({ definition }) => definition)
    return {
      messages: new Map(loaded.map((one) => [`${one.name}@${one.version}`, one.messages()])),
      commands: new Map(
        Array.from(definitions.apps, ([app, { spec }]) => [
          app,
          spec.commands?.map(({ name }) => name) ?? [],
        ]),
      ),
    }
  }

  /** Of the other trusted members that are up and respond. */
  async ofPeers(): Promise<PeerCatalog[]> {
    const { facts, member: own } = this.#cluster
    const self = facts.member(own)
    if (self === undefined || !isTrusted(self)) return []
    const nowMs = this.#deps.clock.now()
    for (const [number, { atMs }] of this.#fetched) if (nowMs - atMs > keptMs) this.#fetched.delete(number)
    const peers = [...facts.members()].filter((member) => member !== self && isOpen(member))
    const found = peers.map(async (member) => {
      const entry = this.#fetched.get(member.number) ?? { atMs: nowMs, catalog: this.#fetch(member.number) }
      this.#fetched.set(member.number, entry)
      const catalog = await entry.catalog
      return catalog === undefined ? [] : [{ ...catalog, member }]
    })
    return (await Promise.all(found)).flat()
  }

  /** For each peer, whether it runs one of this node's definitions with fewer handlers. */
  async whichPeersLackHandlers(): Promise<boolean[]> {
    const own = [...this.own().messages]
    return (await this.ofPeers()).map(({ messages }) =>
      own.some(([definition, names]) =>
        names.some((name) => messages.get(definition)?.includes(name) === false),
      ),
    )
  }

  async #fetch(member: number): Promise<CodeCatalog | undefined> {
    const asked = this.#cluster.calls.ask(member, catalogCall, null).catch(() => undefined)
    const catalog = await within(this.#deps.clock, { ms: fetchTimeoutMs }, asked)
    if (catalog !== expired && catalog !== undefined) return catalog
    this.#fetched.delete(member)
    return undefined
  }
}
