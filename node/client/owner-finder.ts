// Finds the connection to an entity's owner by asking each given URL what it owns. Nodes name no addresses, so a
// credential goes only where the user has said.
import { ownedShardsCommand, ShardMap } from './shard-map.ts'
import type { Connection } from './connection.ts'
import type { OwnedShards } from './shard-map.ts'

/** How often a node is asked again while the client sends messages. */
const refreshMs = 1_000
/** A node that has not answered for this long may be cut off, and gets no messages for further entities. */
const expiryMs = 3_000

export class OwnerFinder {
  readonly #main: NodeShards
  /** By URL. */
  readonly #others = new Map<string, NodeShards>()

  constructor(main: Connection) {
    this.#main = new NodeShards(main)
  }

  /** @returns the main connection if the owner is unknown or unreachable */
  find(entityPath: string): Connection {
    const main = this.#main.connection
    const own = this.#main.current()
    if (own === undefined || own.owns(entityPath)) return main
    let found = main
    for (const url of main.otherUrls) {
      const other = this.#others.get(url) ?? this.#open(url)
      const map = other.current()
      // A URL may belong to another cluster, and a cookie or token may not be valid there.
      const isPeer = map?.cluster === own.cluster && other.connection.caller === main.caller
      if (isPeer && map.owns(entityPath)) found = other.connection
    }
    return found
  }

  /** Discards what a connection's node has said. */
  forget(connection: Connection): void {
    for (const node of this.#others.values()) if (node.connection === connection) node.forget()
  }

  #open(url: string): NodeShards {
    const node = new NodeShards(this.#main.connection.openSibling(url))
    this.#others.set(url, node)
    return node
  }
}

class NodeShards {
  readonly connection: Connection
  #map: ShardMap | undefined
  #askedMs = -Infinity
  #expiresMs = -Infinity
  /** The id of the request in progress, or 0. */
  #request = 0

  constructor(connection: Connection) {
    this.connection = connection
    connection.listeners.add(() => this.forget())
    connection.loginListeners.add(() => this.forget())
  }

  /** Asks again in the background when that is due, so an idle client sends nothing. */
  current(): ShardMap | undefined {
    const nowMs = performance.now()
    const isDue = this.#request === 0 && nowMs - this.#askedMs >= refreshMs
    if (isDue && this.connection.status === 'open') this.#ask(nowMs)
    return nowMs < this.#expiresMs ? this.#map : undefined
  }

  forget(): void {
    this.connection.cancel(this.#request)
    this.#request = 0
    this.#map = undefined
  }

  #ask(nowMs: number): void {
    const answered = (owned: OwnedShards | null): void => {
      this.#request = 0
      this.#map = owned === null ? undefined : new ShardMap(owned)
      this.#expiresMs = nowMs + expiryMs
    }
    this.#askedMs = nowMs
    this.#request = this.connection.start(
      { type: 'call', name: ownedShardsCommand },
      {
        receive(frame) {
          if (frame.type === 'result') answered(frame.value as OwnedShards | null)
        },
        // A policy may deny the command.
        fail: () => answered(null),
      },
    )
  }
}
