// A message consumed from a probe, with methods to answer it.
import { Fault } from '../../runtime/faults/fault.ts'
import { deadLetterFault } from '../../runtime/messaging/router.ts'
import { callName, noMetadata, parseCall } from '../../runtime/protocol/call-message.ts'
import type { CallMessage, Metadata } from '../../runtime/protocol/call-message.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { Envelope } from '../../runtime/protocol/envelope.ts'

/** A message received by a probe. An ask stays pending until `reply`, `fail` or its deadline. */
export interface ProbeMessage<K extends string = string, V = unknown, R = unknown> {
  readonly name: K
  readonly payload: V
  readonly metadata: Metadata
  /** The sender's path; undefined if no actor has sent it. */
  readonly from: string | undefined
  readonly isAsk: boolean
  /** Answers an ask, or a stream with all the items of an array. @throws {Fault} `message-unasked` `payload-unencodable` */
  reply(value: R extends AsyncIterable<infer T> ? readonly T[] : R): void
  /** Answers an ask with a fault. @throws {Fault} `message-unasked` */
  fail(fault: Fault): void
}

export class TakenMessage implements ProbeMessage {
  readonly #host: Host
  readonly #envelope: Envelope
  readonly #message: CallMessage
  readonly #onAnswer: (message: TakenMessage) => void

  constructor(host: Host, envelope: Envelope, onAnswer: (message: TakenMessage) => void) {
    this.#host = host
    this.#envelope = envelope
    this.#message = (envelope.name === callName ? parseCall(envelope.payload) : undefined) ?? envelope
    this.#onAnswer = onAnswer
  }

  get name(): string {
    return this.#message.name
  }

  get payload(): unknown {
    return this.#message.payload
  }

  get metadata(): Metadata {
    return this.#message.metadata ?? noMetadata
  }

  get from(): string | undefined {
    return this.#envelope.from?.path
  }

  get isAsk(): boolean {
    return this.#envelope.origin?.isAsk === true
  }

  /** A second answer, and one after the deadline, is counted as late and dropped. @throws {Fault} `message-unasked` `payload-unencodable` */
  reply(value: unknown): void {
    const origin = this.#origin()
    const problem = this.#host.isStrict ? this.#host.findPayloadProblem(value) : undefined
    if (problem !== undefined) {
      throw new Fault(
        'payload-unencodable',
        `Cannot reply to "${this.name}": ${problem.path} is ${problem.what}`,
        {
          hint: 'Reply with plain data, refs, or a Fault.',
        },
      )
    }
    this.#onAnswer(this)
    origin.settle(this.#message.window === undefined ? value : { items: value })
  }

  /** @throws {Fault} `message-unasked` */
  fail(fault: Fault): void {
    const origin = this.#origin()
    this.#onAnswer(this)
    origin.refuse(fault)
  }

  /** The test has ended without an answer. */
  abandon(): void {
    const { origin } = this.#envelope
    if (origin?.wanted === true) origin.refuse(deadLetterFault(this.#envelope, 'handler-abandoned'))
  }

  #origin(): NonNullable<Envelope['origin']> {
    const { origin } = this.#envelope
    if (origin !== undefined) return origin
    throw new Fault(
      'message-unasked',
      `Cannot answer "${this.name}": it was sent with tell, so no reply is expected`,
      {
        hint: 'Send the answer to a ref in the payload, or have the sender use ask.',
      },
    )
  }
}
