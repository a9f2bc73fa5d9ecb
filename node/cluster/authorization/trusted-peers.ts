// Calls between the apps of trusted nodes. Unlike actor messages, operators and untrusted nodes cannot send or trace them.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/fault.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

interface PeerCluster {
  readonly member: number
  readonly facts: { members(): Iterable<Member> }
  call(member: number, method: string, input: unknown): Promise<unknown>
}

export class TrustedPeers {
  readonly #cluster: PeerCluster
  readonly #handlers = new Map<string, (input: never) => unknown>()

  constructor(cluster: PeerCluster) {
    this.#cluster = cluster
  }

  /** Whether this node is trusted itself. */
  get isTrusted(): boolean {
    return this.#members().some(({ number }) => number === this.#cluster.member)
  }

  /** The other trusted nodes, oldest first. */
  get names(): string[] {
    const others = this.#members().filter(({ number }) => number !== this.#cluster.member)
    return others.map(({ name }) => name)
  }

  /** Handles a method on the main thread. Name it `APP.METHOD`. */
  provide(method: string, handler: (input: never) => unknown): void {
    this.#handlers.set(method, handler)
  }

  /** @throws {Fault} `node-lost` `call-unknown` `call-forbidden`, or the handler's fault */
  async call<T>(nodeName: string, method: string, input?: unknown): Promise<T> {
    const member = this.#members().find(({ name }) => name === nodeName)
    if (member !== undefined) return (await this.#cluster.call(member.number, 'app', { method, input })) as T
    throw new Fault('node-lost', `Cannot call "${method}": "${nodeName}" is not a trusted member`, {
      hint: 'Retry with another node.',
    })
  }

  /** Dispatches a request whose sender is known to be trusted. */
  handle(request: unknown): unknown {
    const { method, input } = Object(request) as { method: string; input: never }
    const handler = this.#handlers.get(method)
    if (handler !== undefined) return handler(input)
    throw new Fault('call-unknown', `Cannot handle "${method}": no app on this node provides it`, {
      hint: 'Run the same apps on all trusted nodes.',
    })
  }

  #members(): Member[] {
    return [...this.#cluster.facts.members()].filter(isTrusted)
  }
}
