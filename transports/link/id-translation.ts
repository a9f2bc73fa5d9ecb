// Translates runtime ids between nodes. Ids from 0 up are this node's threads; negative ids are other nodes, by member
// number. Only the main thread (0) talks to other nodes, and workers see them as the main thread.
import { remoteChainMax } from '../rpc/remote-origin.ts'
import type { HeaderExtension, Home } from './record.ts'

/** Longest `via` trail accepted. Larger than the hop limit. */
const viaKept = 32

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

  /** @returns undefined if the value is not a valid home */
  homeIn(value: unknown): Home | undefined {
    const { top, thread, epoch } = Object(value) as Partial<Record<keyof Home, unknown>>
    if (typeof top !== 'string' || !Number.isSafeInteger(thread) || !Number.isSafeInteger(epoch))
      return undefined
    const inside = this.in(thread as number)
    return inside === undefined ? undefined : { top, thread: inside, epoch: epoch as number }
  }

  extensionOut({ replyTo, chain, via, parcel }: HeaderExtension, to: number): HeaderExtension {
    return {
      ...(replyTo === undefined ? {} : { replyTo: this.out(replyTo, to) }),
      ...(chain === undefined
        ? {}
        : { chain: chain.map((one, at) => (at % 2 === 0 ? this.out(one, to) : one)) }),
      ...(via === undefined ? {} : { via: via.map((one) => (isNode(one) ? one : this.out(one, to))) }),
      ...(parcel === undefined ? {} : { parcel }),
    }
  }

  /** @param from the sending node, which replaces any invalid id */
  extensionIn({ replyTo, chain, via }: HeaderExtension, from: number): HeaderExtension {
    const read = (one: number): number => this.in(one) ?? from
    return {
      ...(replyTo === undefined ? {} : { replyTo: read(replyTo) }),
      ...(chain === undefined
        ? {}
        : { chain: chain.slice(0, remoteChainMax * 2).map((one, at) => (at % 2 === 0 ? read(one) : one)) }),
      ...(via === undefined ? {} : { via: via.slice(-viaKept).map(read) }),
    }
  }
}
