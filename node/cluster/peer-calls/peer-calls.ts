// Makes the declared calls to other nodes, and holds the handlers of those that this node serves.
import { anyInput } from '../../hosting/thread-rpc/rpc-table.ts'
import type { RpcMethod } from '../../hosting/thread-rpc/rpc-table.ts'
import type { Endpoint } from '../../hosting/threads/endpoint.ts'
import type { PeerCall } from './peer-call.ts'

export interface PeerCallsDeps {
  readonly endpoint: Pick<Endpoint, 'call' | 'callInBulk'>
  /** This node's member number. */
  member(): number
}

export class PeerCalls {
  readonly #deps: PeerCallsDeps
  readonly #served = new Map<string, RpcMethod>()

  constructor(deps: PeerCallsDeps) {
    this.#deps = deps
  }

  /** Sets the handler of a call. It runs on the main thread, and `caller` is a member number. */
  serve<Request, Reply>(
    { name, callers, parse }: PeerCall<Request, Reply>,
    handle: (request: Request, caller: number) => NoInfer<Reply> | Promise<NoInfer<Reply>>,
  ): void {
    this.#served.set(name, { callers, parse: parse ?? anyInput, handle })
  }

  /** The handler for a name that arrived from another node. */
  find(name: string): RpcMethod | undefined {
    return this.#served.get(name)
  }

  /**
   * Calls a member, which may be this node. A local call copies neither the request nor the reply, so do not change them.
   * @throws {Fault} `node-lost` `call-unknown` `call-forbidden` `call-invalid`, or the handler's fault
   */
  ask<Request, Reply>(
    member: number,
    { name }: PeerCall<Request, Reply>,
    request: NoInfer<Request>,
  ): Promise<Reply> {
    const own = member === this.#deps.member() ? this.find(name) : undefined
    const reply = own === undefined ? this.send(member, name, request) : handleLocally(own, request, member)
    // The handler was checked against the same declaration.
    return reply as Promise<Reply>
  }

  /**
   * Like `ask`, for a large request to another node. Bulk calls are ordered among themselves and delay no other traffic.
   * @param transfer buffers to transfer instead of copying
   */
  askInBulk<Request, Reply>(
    member: number,
    { name }: PeerCall<Request, Reply>,
    request: NoInfer<Request>,
    transfer?: readonly ArrayBuffer[],
  ): Promise<Reply> {
    return this.#deps.endpoint.callInBulk(-member, name, request, transfer) as Promise<Reply>
  }

  /** Not a `#` method, so that tests can count the calls that leave the node, and send malformed ones. */
  private send(member: number, name: string, request: unknown): Promise<unknown> {
    return this.#deps.endpoint.call(-member, name, request)
  }
}

async function handleLocally(method: RpcMethod, request: unknown, member: number): Promise<unknown> {
  return (await method.handle(request, member)) ?? null
}
