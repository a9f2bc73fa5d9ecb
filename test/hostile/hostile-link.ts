// Lets a test act as the remote end of a node's link, record by record.
import { BodyReader } from '../../transports/codec/body-reader.ts'
import { BodyWriter } from '../../transports/codec/body-writer.ts'
import { Encoder } from '../../transports/codec/encoder.ts'
import { rawBody } from '../transports/codec/round-trip.ts'
import { resetFlag, shortText } from '../../transports/codec/tokens.ts'
import { LaneReader } from '../../transports/link/lane-reader.ts'
import { recordWords } from '../../runtime/contracts/wire.ts'
import * as record from '../../transports/link/record.ts'
import type { Frame, Lane, Wire, WireListener } from '../../runtime/contracts/wire.ts'
import type { ClusterNode } from '../../scenarios/testing/test-cluster.ts'
import type { Link } from '../../transports/link/link.ts'

/** Omitted fields default to 0 or undefined. */
export interface SentRecord {
  readonly kind: number
  readonly to?: string
  readonly name?: string
  readonly from?: string
  readonly id?: number
  readonly timeoutMs?: number
  readonly flags?: number
  readonly payload?: unknown
  /** Sent as a separate, preceding record. */
  readonly beside?: unknown
}

/** A record sent by the node. */
export interface ReceivedRecord {
  readonly lane: Lane
  readonly kind: number
  readonly to: string
  readonly name: string
  readonly id: number
  readonly payload: unknown
}

/** A wire controlled by the test. */
class HeldWire implements Wire {
  readonly heard: ReceivedRecord[] = []
  isCut = false
  #listener: WireListener | undefined = undefined
  readonly #readers: Readonly<Record<Lane, LaneReader<{ readonly path: string }>>>

  constructor() {
    const reader = (lane: Lane): LaneReader<{ readonly path: string }> =>
      new LaneReader({
        body: new BodyReader({ refAt: (path) => path }),
        partyAt: (path) => ({ path }),
        arrived: ({ kind, to, name, id, payload }) =>
          this.heard.push({ lane, kind, to: to?.path ?? '', name, id, payload }),
      })
    this.#readers = { signals: reader('signals'), messages: reader('messages') }
  }

  write(lane: Lane, frame: Frame): boolean {
    if (!this.isCut) this.#readers[lane].take(frame)
    return !this.isCut
  }

  listen(listener: WireListener): void {
    this.#listener = listener
  }

  bring(lane: Lane, frame: Frame): void {
    if (!this.isCut) this.#listener?.frame(lane, frame)
  }

  close(): void {
    this.cut()
  }

  cut(): void {
    if (this.isCut) return
    this.isCut = true
    this.#listener?.closed('cut')
  }

  counts(): { written: number; taken: number } {
    return { written: 0, taken: 0 }
  }
}

export class HostileLink {
  readonly wire: HeldWire = new HeldWire()
  readonly bulk: HeldWire = new HeldWire()
  readonly link: Link

  /** Replaces the node's link to that member. */
  constructor(victim: ClusterNode, member: number) {
    this.link = victim.node.coordinator!.rootHost.endpoint.link(-member, this.wire, this.bulk)
  }

  get isCut(): boolean {
    return this.wire.isCut
  }

  say(lane: Lane | 'bulk', ...said: readonly SentRecord[]): void {
    this.bring(lane, frameOf(said))
  }

  bring(lane: Lane | 'bulk', frame: Frame): void {
    if (lane === 'bulk') this.bulk.bring('messages', frame)
    else this.wire.bring(lane, frame)
  }

  heard(kind: number): ReceivedRecord[] {
    return this.wire.heard.filter((one) => one.kind === kind)
  }
}

/** Builds a self-contained frame that resets the dictionary and shapes. */
export function frameOf(said: readonly SentRecord[]): Frame {
  const words: number[] = [record.forget, 0, 0, 0, 0, 0]
  const payloads: unknown[] = [null]
  const texts = [...new Set(said.flatMap(({ to, name, from }) => [to, name, from]))].filter(
    (one) => one !== undefined,
  )
  for (const [index, text] of texts.entries()) {
    words.push(record.define, index + 1, 0, 0, 0, 0)
    payloads.push(text)
  }
  const numberOf = (text: string | undefined): number => (text === undefined ? 0 : texts.indexOf(text) + 1)
  for (const { kind, to, name, from, id = 0, timeoutMs = 5_000, flags = 0, payload = null, beside } of said) {
    if (beside !== undefined) {
      words.push(record.beside, 0, 0, 0, 0, 0)
      payloads.push(beside)
    }
    words.push(kind | (flags << 8), numberOf(to), numberOf(name), numberOf(from), id, timeoutMs)
    payloads.push(payload)
  }
  const encoder = new Encoder()
  const admitted = payloads.map((payload) => encoder.admit(payload, 'attack'))
  const { bytes, attachments } = new BodyWriter().encode(admitted, admitted.length)
  bytes[0] = (bytes[0] ?? 0) | resetFlag
  return {
    words: Int32Array.from(words),
    count: words.length / recordWords,
    body: bytes.slice(),
    attachments,
  }
}

/** Builds a frame with one tell from raw payload bytes and a text section. */
export function frameOfBytes(payload: Uint8Array, text = ''): Frame {
  const [to, name] = ['clicks', 'add']
  const body = rawBody([0, shortText + to.length, shortText + name.length, ...payload], to + name + text)
  const words = Int32Array.of(2, 0, 0, 0, 0, 0, 1, 1, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 4, 1, 2, 0, 0, 0)
  return { words, count: 4, body, attachments: [] }
}
