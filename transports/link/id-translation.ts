// Translates runtime ids between nodes. Ids from 0 up are this node's threads; negative ids are other nodes, by member
// number. Only the main thread (0) talks to other nodes, and workers see them as the main thread.
import { remoteChainMax } from '../rpc/remote-origin.ts'
import type { Home } from './record.ts'

export function isNode(runtime: number): boolean {
  return runtime < 0
}

/** Whether exactly one of the two runtimes is another node. */
export function crossesNodeBoundary(from: number, to: number): boolean {
  return isNode(from) !== isNode(to)
}

export class IdTranslator {
  /** This node's member number, from 1 up; 0 while it is not a member. */
  member = 0

  /** Translates a local id for the runtime `to`. */
  out(runtime: number, to: number): number {
    if (isNode(to)) return isNode(runtime) ? runtime : -this.member
    return isNode(runtime) ? 0 : runtime
  }

  /** Translates an id from another node. Returns undefined for thread ids, which are invalid between nodes. */
  in(runtime: number): number | undefined {
    if (!isNode(runtime)) return undefined
    return runtime === -this.member ? 0 : runtime
  }

  homeOut(home: Home, to: number): Home {
    return { ...home, thread: this.out(home.thread, to) }
  }

  /** Translates the runtime ids of a call chain. */
  chainOut(chain: readonly number[], to: number): readonly number[] {
    return chain.map((one, at) => (at % 2 === 0 ? this.out(one, to) : one))
  }

  /** @param from the sending node, which replaces any invalid id */
  chainIn(chain: readonly number[], from: number): readonly number[] {
    return chain.slice(0, remoteChainMax * 2).map((one, at) => (at % 2 === 0 ? (this.in(one) ?? from) : one))
  }
}
