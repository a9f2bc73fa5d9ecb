// Remembers what a link has sent to an untrusted node, so that a message which that node returns can be told from one
// that it has invented, changed or returned before.
//
// A message can return only until its route's fence is acknowledged, so the acknowledgement ends its entry. A route
// that never changes sends no fence, so a full record asks for fences.
import { BoundedMap } from '../../runtime/base/bounded-map.ts'
import { digestOf, payloadDigest } from '../../runtime/durable/keys/digest.ts'
import { Unpacker } from '../codec/unpacker.ts'
import * as record from './record.ts'

/** The number of messages after which the routes are fenced. */
const fenceEveryMessages = 8_192
const rememberedKills = 1_024

export interface SentMessage {
  readonly kind: number
  readonly to: string
  readonly name?: string | undefined
  readonly from?: string | undefined
  readonly flags?: number | undefined
  readonly payload?: unknown
}

export interface SentMessagesDeps {
  refAt(path: string): unknown
  /** Drains the routes to these paths. It must not write to the link before it returns. */
  fence(paths: readonly string[]): void
}

export class SentMessages {
  readonly #deps: SentMessagesDeps
  readonly #unpacker: Unpacker
  /** By receiver and digest, how many equal messages may still return. */
  readonly #counts = new Map<string, Map<string, number>>()
  /** A kill uses the signal lane, so it can return after the fence. */
  readonly #kills = new BoundedMap<string, number>(rememberedKills)
  #sinceFence = 0

  constructor(deps: SentMessagesDeps) {
    this.#deps = deps
    this.#unpacker = new Unpacker(deps)
  }

  /** @param message its payload is packed or admitted */
  add(message: SentMessage): void {
    if (((message.flags ?? 0) & record.returnedFlag) !== 0) return
    if (message.kind !== record.kill && !this.#counts.has(message.to)) this.#counts.set(message.to, new Map())
    // The digest must be that of the value which the receiver decodes.
    const payload = message.kind < record.stop ? this.#unpacker.unpack(message.payload) : undefined
    const [counts, digest] = [this.#countsOf(message), digestOfMessage({ ...message, payload })]
    counts?.set(digest, (counts.get(digest) ?? 0) + 1)
    if (++this.#sinceFence < fenceEveryMessages) return
    this.#sinceFence = 0
    this.#deps.fence([...this.#counts.keys()])
  }

  /** Whether this link has sent the returned message. Each sent message answers once. */
  take(returned: SentMessage): boolean {
    const counts = this.#countsOf(returned)
    if (counts === undefined) return false
    const digest = digestOfMessage(returned)
    const count = counts.get(digest) ?? 0
    if (count > 1) counts.set(digest, count - 1)
    else counts.delete(digest)
    return count > 0
  }

  /** The fence for this path is acknowledged, so no earlier message can return. */
  confirm(path: string): void {
    this.#counts.delete(path)
  }

  #countsOf({ kind, to }: SentMessage): Map<string, number> | undefined {
    return kind === record.kill ? this.#kills : this.#counts.get(to)
  }
}

/** The tag says which of this node's workers gets the message back. */
function digestOfMessage({ kind, to, name, from, flags = 0, payload }: SentMessage): string {
  const content = kind < record.stop ? [name, from, payloadDigest(payload)] : []
  return digestOf(JSON.stringify([kind, to, flags & record.workerTagMask, ...content]))
}
