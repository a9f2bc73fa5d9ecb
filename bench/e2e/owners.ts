// Finds an entity's node as `troupe/client` does: it asks each node for its shards, once a second while it sends.
import { ShardMap } from '../../node/client/shard-map.ts'
import type { OwnedShards } from '../../node/client/shard-map.ts'

const refreshMs = 1_000

export class Owners {
  readonly #ports: readonly number[]
  readonly #maps = new Map<number, ShardMap>()
  #askedMs = -Infinity

  constructor(ports: readonly number[]) {
    this.#ports = ports
  }

  portOf(entityPath: string): number | undefined {
    if (performance.now() - this.#askedMs >= refreshMs) {
      this.#askedMs = performance.now()
      for (const port of this.#ports) this.#ask(port).catch(() => this.#maps.delete(port))
    }
    return this.#ports.find((port) => this.#maps.get(port)?.owns(entityPath))
  }

  async #ask(port: number): Promise<void> {
    const response = await fetch(`http://127.0.0.1:${port}/api/v1/service/shards`)
    this.#maps.set(port, new ShardMap((await response.json()) as OwnedShards))
  }
}
