// Makes a command that is repeated with its key change the same entities, for the same input, or refuses it.
//
// Each entity deduplicates by itself, but knows nothing of an attempt that went to another entity, such as one with a
// random key. So a command claims each entity and message before it first sends that. A claim is an ask with an
// idempotency key to an entity of Troupe's own, and expires as other keys do. A repeat reads the claims in their order.
// It may add a claim only when it has repeated all stored ones, so that nothing takes the place of an earlier change.
// An entity does not remember a refusal. So one that the command follows with another change is stored too, and a repeat gets it again.
import { Fault } from '../../runtime/faults/fault.ts'
import { claimHolder } from '../hosting/entities/claim-holder.ts'
import { digestOf, payloadDigest } from '../../runtime/durable/keys/digest.ts'
import { randomId } from '../../runtime/messaging/outgoing-call.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { setShown } from '../../runtime/faults/text-mark.ts'
import { withErrand } from '../../runtime/cell/context.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { FaultRecord } from '../../runtime/faults/fault-class.ts'
import type { KeyedCall, KeyedChange } from '../../runtime/cell/context.ts'

/** The claims are spread over this many entities, which have no state. */
const holders = 16
/** A refusal travels as metadata. */
const refusalCharactersMax = 4_000

export interface KeyedRequest {
  readonly command: string
  readonly caller: string
  readonly key: string
  readonly input: unknown
}

interface ClaimingNode {
  readonly runtime: { readonly host: Host }
  readonly entityManager: { readonly register: { get(type: string): unknown } }
  entities(definition: { readonly name: string }): unknown
}

export class CallClaims implements KeyedCall {
  readonly #node: ClaimingNode
  readonly #request: KeyedRequest
  readonly #attempt: string
  /** `KIND TARGET` of each stored claim so far, both as digests. */
  readonly #stored = new Set<string>()
  /** The places that this attempt has read or written. */
  #places = 0
  /** Those that this attempt has made or repeated. */
  readonly #own = new Set<string>()
  /** This attempt has added a claim, so there are no further ones to read. */
  #isAtEnd = false
  #isRepeat = false
  #hasReturned = false
  /** How often this attempt has made each claim's change. */
  readonly #counts = new Map<string, number>()
  /** The place for each change's refusal, and the refusal that an earlier attempt has stored there. */
  readonly #changes = new WeakMap<KeyedChange, { readonly place: string; earlier?: FaultRecord }>()
  /** The refusals that no change has followed yet, by place. */
  readonly #unstored = new Map<string, Fault>()
  /** Claims are read one at a time. */
  #reading: Promise<unknown> = Promise.resolve()
  /** Messages leave in the order of their calls. Undefined until the first change. */
  #last: Promise<void> | undefined = undefined

  constructor(node: ClaimingNode, request: KeyedRequest) {
    this.#node = node
    this.#request = request
    this.#attempt = randomId(node.runtime.host.random)
  }

  before(change: KeyedChange | undefined): Promise<void> | undefined {
    // Work that the command has left behind may outlive an outage, so one failed claim does not fail its later messages.
    if (this.#hasReturned) this.#last = this.#last?.catch(() => undefined)
    if (change === undefined) return this.#last?.then(() => undefined)
    const types = change.paths.map((path) => path.split('/', 1).join(''))
    const claim = `${digestOf(`${types.join()} ${change.name}`)} ${digestOf(change.paths.join())}`
    const count = (this.#counts.get(claim) ?? 0) + 1
    this.#counts.set(claim, count)
    const noted: { readonly place: string; earlier?: FaultRecord } = { place: digestOf(`${claim} ${count}`) }
    this.#changes.set(change, noted)
    const refusals = [...this.#unstored]
    this.#unstored.clear()
    const read = this.#reading.then(async () => {
      for (const [place, fault] of refusals) await this.#keyAt(place, refusalText(fault))
      const claimed = await this.#claim(claim, change.paths.join('", "'))
      const earlier = this.#isRepeat ? await this.#keyAt(noted.place, undefined) : undefined
      if (earlier !== undefined) noted.earlier = JSON.parse(earlier.claim) as FaultRecord
      return claimed
    })
    this.#reading = read.catch(() => undefined)
    const written = read.then(({ write }) => write)
    return (this.#last = Promise.all([this.#last, written]).then(() => undefined))
  }

  async make<T>(change: KeyedChange, send: () => Promise<T>): Promise<T> {
    const noted = this.#changes.get(change)
    if (noted?.earlier !== undefined) throw Fault.from(noted.earlier)
    try {
      return await send()
    } catch (error) {
      if (noted !== undefined && Fault.is(error) && error.outcome === 'known')
        this.#unstored.set(noted.place, error)
      throw error
    }
  }

  /** Call when `run` has returned. @throws {Fault} `key-reused` */
  async settled(): Promise<void> {
    this.#hasReturned = true
    await this.#last
  }

  /** At the end of the stored claims, the next claim need not wait for this one's `write`, so they share a sync. */
  async #claim(claim: string, target: string): Promise<{ readonly write?: Promise<void> }> {
    const refusal = (): Fault => this.#reused(`it went to another entity than "${target}"`)
    if (this.#isAtEnd && !this.#stored.has(claim) && this.#mayAdd) {
      this.#own.add(claim)
      this.#stored.add(claim)
      const write = this.#ask(++this.#places, claim, refusal).then((stored) => {
        // Another attempt runs at the same time.
        if (stored.claim !== claim) throw refusal()
      })
      return { write }
    }
    while (!this.#stored.has(claim)) {
      const stored = await this.#ask(this.#places + 1, this.#mayAdd ? claim : undefined, refusal)
      this.#places++
      this.#stored.add(stored.claim)
      this.#isAtEnd = stored.isNew
      this.#isRepeat ||= !stored.isNew
    }
    this.#own.add(claim)
    return {}
  }

  get #mayAdd(): boolean {
    return this.#own.size === this.#stored.size
  }

  /** @param claim is stored if the place has none; without it, such a place is refused */
  async #ask(
    place: number,
    claim: string | undefined,
    refusal: () => Fault,
  ): Promise<{ claim: string; isNew: boolean }> {
    const stored = await this.#keyAt(String(place), claim)
    if (stored === undefined) throw refusal()
    return stored
  }

  /** @returns what the place holds, after storing `claim` there if it was empty */
  async #keyAt(
    place: string,
    claim: string | undefined,
  ): Promise<{ claim: string; isNew: boolean } | undefined> {
    const node = this.#node
    const { command, caller, key, input } = this.#request
    const call = digestOf(JSON.stringify([command, caller, key]))
    if (node.entityManager.register.get(claimHolder.name) === undefined) node.entities(claimHolder)
    const holder = refAt(node.runtime.host, `${claimHolder.name}/${call.charCodeAt(0) % holders}`)
    const metadata = claim === undefined ? {} : { claim: `${this.#attempt} ${claim}` }
    const options = { idempotencyKey: `${call} ${place}`, metadata, retry: true }
    try {
      const reply: string = await withErrand({ metadata: undefined }, () =>
        holder.ask('claim', payloadDigest(input), options),
      )
      const at = reply.indexOf(' ')
      return { claim: reply.slice(at + 1), isNew: reply.slice(0, at) === this.#attempt }
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'key-reused') throw error
      if (claim === undefined) return undefined
      throw this.#reused('it had another input')
    }
  }

  #reused(problem: string): Fault {
    const { command, key } = this.#request
    const message = `Cannot repeat "${command}" with the key "${key}": an earlier call may have taken effect, and ${problem}`
    return setShown(
      new Fault('key-reused', message, {
        hint: "Use a new key for a new request. In the command, derive a new entity's key from idempotencyKey.",
      }),
      true,
    )
  }
}

function refusalText(fault: Fault): string {
  try {
    const text = JSON.stringify(fault)
    if (text.length <= refusalCharactersMax) return text
  } catch {
    // Its details are not JSON.
  }
  return JSON.stringify({
    code: fault.code,
    message: 'An earlier attempt of this call was refused',
    hint: '',
  })
}
