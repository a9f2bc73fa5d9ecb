// The inbound side of a lane: decodes frames into records and resolves their dictionary ids.
import { Fault } from '../../runtime/faults/fault.ts'
import { recordWords } from '../../runtime/contracts/wire.ts'
import { dictionaryCharactersMax, dictionaryTextsMax } from './dictionary.ts'
import * as record from './record.ts'
import type { BodyReader } from '../codec/body-reader.ts'
import type { Frame } from '../../runtime/contracts/wire.ts'
import type { HeaderExtension } from './record.ts'

/** A received record, valid only during the callback. */
export interface InboundRecord<P> {
  kind: number
  flags: number
  to: P | undefined
  name: string
  from: P | undefined
  id: number
  timeoutMs: number
  payload: unknown
  beside: HeaderExtension | undefined
}

/** Predicts from a record's header whether its payload will only be copied to another link. */
export type RelayHint<P> = (kind: number, to: P | undefined, id: number) => boolean

export interface ReaderDeps<P> {
  readonly body: BodyReader
  /** Creates the object for a path. Called once per dictionary entry used as a path. */
  partyAt(path: string): P
  arrived(received: InboundRecord<P>): void
  /** Selects the records whose payload may arrive as a `PackedPayload`. */
  readonly isRelayed?: RelayHint<P> | undefined
  /** Called with the header extension of a record that the sender removed from its frame. */
  missing?(beside: HeaderExtension): void
}

interface Entry<P> {
  readonly text: string
  party: P | undefined
}

export class LaneReader<P> {
  readonly #deps: ReaderDeps<P>
  #entries: (Entry<P> | undefined)[] = []
  #characters = 0
  #extension: HeaderExtension | undefined = undefined
  /** Reused for every record, since each is consumed synchronously. */
  readonly #received: InboundRecord<P> = {
    kind: 0,
    flags: 0,
    to: undefined,
    name: '',
    from: undefined,
    id: 0,
    timeoutMs: 0,
    payload: undefined,
    beside: undefined,
  }

  constructor(deps: ReaderDeps<P>) {
    this.#deps = deps
  }

  /** @throws {Fault} `frame-malformed` the lane can't be read any further */
  take(frame: Frame): void {
    const { words, count } = frame
    const payloads = this.#deps.body.decode(frame.body, frame.attachments, count, this.#hintFor(words))
    for (let index = 0; index < count; index++) {
      const at = index * recordWords
      const word = words[at] ?? 0
      const kind = record.kindOf(word)
      const payload = payloads[index]
      if (kind <= record.beside) this.#takeLaneRecord(kind, words[at + 1] ?? 0, payload)
      else this.#takeMessage(word, words, at, payload)
    }
  }

  /** The frame's own dictionary records are not applied yet, which can make the hint wrong. */
  #hintFor(words: Int32Array): ((index: number) => boolean) | undefined {
    const { isRelayed } = this.#deps
    if (isRelayed === undefined) return undefined
    return (index) => {
      const at = index * recordWords
      const to = this.#entries[words[at + 1] ?? 0]?.party
      return isRelayed(record.kindOf(words[at] ?? 0), to, words[at + 4] ?? 0)
    }
  }

  #takeMessage(word: number, words: Int32Array, at: number, payload: unknown): void {
    const received = this.#received
    received.kind = record.kindOf(word)
    received.flags = record.flagsOf(word)
    received.to = this.#party(words[at + 1] ?? 0)
    const name = words[at + 2] ?? 0
    received.name = name === 0 ? '' : this.#entry(name).text
    received.from = this.#party(words[at + 3] ?? 0)
    received.id = words[at + 4] ?? 0
    received.timeoutMs = words[at + 5] ?? 0
    received.payload = payload
    received.beside = this.#extension
    this.#extension = undefined
    this.#deps.arrived(received)
  }

  #takeLaneRecord(kind: number, number: number, payload: unknown): void {
    // A `nothing` record replaces a removed message; drop its header extension too.
    if (kind === record.nothing) {
      if (this.#extension !== undefined) this.#deps.missing?.(this.#extension)
      this.#extension = undefined
    } else if (kind === record.forget) this.#forget()
    else if (kind === record.beside) this.#extension = parseExtension(payload)
    else {
      const isNext = number === Math.max(1, this.#entries.length) && number <= dictionaryTextsMax
      if (kind !== record.define || typeof payload !== 'string' || !isNext)
        throw malformed(`a record of kind ${kind}`)
      this.#characters += payload.length
      if (this.#characters > dictionaryCharactersMax)
        throw malformed(`texts of ${this.#characters} characters`)
      this.#entries[number] = { text: payload, party: undefined }
    }
  }

  #forget(): void {
    this.#entries = []
    this.#characters = 0
  }

  #party(number: number): P | undefined {
    if (number === 0) return undefined
    const entry = this.#entry(number)
    entry.party ??= this.#deps.partyAt(entry.text)
    return entry.party
  }

  #entry(number: number): Entry<P> {
    const entry = this.#entries[number]
    if (entry === undefined) throw malformed(`a text with the number ${number}`)
    return entry
  }
}

function parseExtension(payload: unknown): HeaderExtension {
  const { chain, parcel } = Object(payload) as { readonly chain?: unknown; readonly parcel?: unknown }
  return {
    ...(isNumbers(chain) ? { chain } : {}),
    ...(typeof parcel === 'number' ? { parcel } : {}),
  }
}

function isNumbers(value: unknown): value is number[] {
  return Array.isArray(value) && value.every((one) => Number.isInteger(one))
}

function malformed(what: string): Fault {
  return new Fault('frame-malformed', `Cannot read a frame: it has ${what}`, {
    hint: 'Report this as a bug of the runtime; the wire is closed.',
  })
}
