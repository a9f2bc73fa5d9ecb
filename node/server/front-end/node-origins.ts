// Learns the origins of the cluster's other nodes, so that a front end from one node can connect to all of them.
import type { AppContext } from '../../apps/app-context.ts'

const exchangeMs = 5_000

interface NodeOrigin {
  readonly node: string
  readonly origin: string | undefined
}

export class NodeOrigins {
  readonly #byNode = new Map<string, string>()

  get all(): string[] {
    return [...this.#byNode.values()]
  }

  /** @param origin undefined if this node cannot know how browsers reach it */
  async share(app: AppContext, origin: string | undefined): Promise<void> {
    const own: NodeOrigin = { node: app.nodeName, origin }
    app.peers.provide('origin', (other: NodeOrigin) => {
      this.#add(other)
      return own
    })
    const exchange = async (): Promise<void> => {
      // A lost node stays listed, because an open page cannot change its policy when the node returns.
      const known = new Set([...app.cluster.members(), ...app.cluster.lost()].map(({ name }) => name))
      for (const node of this.#byNode.keys()) if (!known.has(node)) this.#byNode.delete(node)
      // A node that does not respond is starting or lost, and sends its origin when it is up.
      await Promise.allSettled(
        app.peers.names.map(async (node) => this.#add(await app.peers.call(node, 'origin', own))),
      )
    }
    await exchange()
    app.upkeep(exchangeMs, 'exchange origins with the other nodes', exchange)
  }

  #add({ node, origin }: NodeOrigin): void {
    if (origin === undefined) this.#byNode.delete(node)
    else this.#byNode.set(node, new URL(origin).origin)
  }
}
