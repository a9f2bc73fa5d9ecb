// Calls between the apps of trusted nodes. Unlike actor messages, operators and untrusted nodes cannot send or trace them.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { definePeerCall } from '../peer-calls/peer-call.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'

interface AppRequest {
  readonly method: string
  readonly input: unknown
}

/** Carries all calls of apps, which bring their own types. */
export const appCall: PeerCall<AppRequest, unknown> = definePeerCall('app', { callers: 'trusted' })

interface PeerCluster {
  readonly member: number
  readonly facts: { members(): Iterable<Member> }
  readonly calls: PeerCalls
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
    if (member !== undefined)
      return (await this.#cluster.calls.ask(member.number, appCall, { method, input })) as T
    throw new Fault('node-lost', `Cannot call "${method}": "${nodeName}" is not a trusted member`, {
      hint: 'Retry with another node.',
    })
  }

  /** Dispatches a request whose sender is known to be trusted. */
  handle({ method, input }: AppRequest): unknown {
    const handler = this.#handlers.get(method)
    if (handler !== undefined) return handler(input as never)
    throw new Fault('call-unknown', `Cannot handle "${method}": no app on this node provides it`, {
      hint: 'Run the same apps on all trusted nodes.',
    })
  }

  #members(): Member[] {
    return [...this.#cluster.facts.members()].filter(isTrusted)
  }
}
