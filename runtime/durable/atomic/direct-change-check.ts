// Finds out whether a handler of an entity with events has changed its state directly, which no record would store.
//
// The handler has the real state, since that must show its events at once and must survive `structuredClone`. So the
// state is compared with its image before each event and at the end. A handler that persists many events would pay for
// the whole state each time. Its later events are applied to a copy instead, and the state must equal that copy at the end.
import { copyData } from '../../base/copy-data.ts'
import { isRef } from '../../messaging/ref.ts'
import { judgePayload } from '../../protocol/payload.ts'
import { storedValuesMost } from '../state/storable.ts'
import { membersOf, StateImage } from './state-image.ts'

/** A handler's updates of the image may cover this many objects together before it continues with a copy. */
const updatedObjectsMost = 100_000

interface Loan {
  readonly handler: string
  readonly image: StateImage
  updates: number
  /** Set once the handler's events go to a copy. */
  copy?: { state: unknown } | undefined
}

export class DirectChangeCheck {
  /** It can be made again, so it need not multiply the memory of an idle entity. */
  #image: WeakRef<StateImage> | undefined = undefined
  /** While a handler has the state. */
  #loan: Loan | undefined = undefined

  /** The handler is about to get the state. */
  lend(handler: string, state: unknown): void {
    if (this.#loan !== undefined) return
    let image = this.#image?.deref()
    if (image === undefined) this.#image = new WeakRef((image = new StateImage(state)))
    else image.update(state)
    this.#loan = { handler, image, updates: 0 }
  }

  /** Call for each event. @param apply applies it to a state */
  follow(apply: (state: unknown) => unknown): void {
    const copy = this.#loan?.copy
    if (copy !== undefined) copy.state = apply(copy.state)
  }

  /** Events have changed the state, which the handler may still have. */
  accept(state: unknown): void {
    const loan = this.#loan
    if (loan === undefined || loan.copy !== undefined) return
    loan.image.update(state)
    if (++loan.updates > 8 && loan.updates * loan.image.objects > updatedObjectsMost)
      loan.copy = copyOf(state)
  }

  /** @returns the handler's name if it has changed the state */
  culprit(state: unknown, when: 'before-events' | 'at-end'): string | undefined {
    if (this.#loan === undefined) return undefined
    const { handler, image, copy } = this.#loan
    if (when === 'before-events') return copy === undefined && image.update(state) ? handler : undefined
    const hasChanged = image.update(state, { withPrototypes: true })
    const isIntact = copy === undefined ? !hasChanged : isAlike(state, copy.state)
    return isIntact && !image.hasOtherOddKeys() ? undefined : handler
  }

  end(): void {
    this.#loan = undefined
  }

  /** The state has been replaced. */
  reset(): void {
    this.#image = this.#loan = undefined
  }
}

/** Undefined if a copy would differ from the state, or would share an instance of a class with it. */
function copyOf(state: unknown): Loan['copy'] {
  const { problem } = judgePayload(state, { isRef, valuesMax: storedValuesMost })
  return problem === undefined ? { state: copyData(state) } : undefined
}

/** Whether two states have equal values, and the same objects in the same places. */
function isAlike(state: unknown, copy: unknown): boolean {
  const pairs = new Map<object, object>()
  const isPair = (a: unknown, b: unknown): boolean => {
    if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b)
    if (isRef(a) && isRef(b)) return a.path === b.path
    if (!pairs.has(a)) pairs.set(a, b)
    return pairs.get(a) === b && Object.getPrototypeOf(a) === Object.getPrototypeOf(b)
  }
  if (!isPair(state, copy)) return false
  // The loop also visits the pairs that it adds.
  for (const [a, b] of pairs) {
    const [own, other] = [membersOf(a), membersOf(b)]
    if (own.length !== other.length || !own.every((member, at) => isPair(member, other[at]))) return false
  }
  return true
}
