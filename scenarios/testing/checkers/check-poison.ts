// C-POISON: a reliable message that always fails is retried up to the limit, then quarantined for good.
import { broken, kept } from './verdict.ts'
import type { LetterId } from './letters-story.ts'
import type { Verdict } from './verdict.ts'

/** A handler failed on a reliable message. */
export interface Stumbled {
  readonly type: 'stumbled'
  readonly id: LetterId
  readonly node: string
  /** The runtime. */
  readonly place: number
  /** Activation id. Attempts are counted in memory and reset on each activation. */
  readonly stay: number
}

/** A journal write failed, possibly the record of a final attempt. */
export interface Unwritten {
  readonly type: 'unwritten'
  readonly node: string
}

export interface Quarantined {
  readonly type: 'quarantined'
  readonly id: LetterId
  readonly place: number
}

/** Chronological, with the final quarantine contents last. */
export type PoisonStory = readonly (Stumbled | Unwritten | Quarantined)[]

/** Guarantee D3 for poison messages. */
export function checkPoison(story: PoisonStory, triesMax: number): Verdict {
  const tries = new Map<string, { readonly node: string; count: number }>()
  const lastPlace = new Map<LetterId, number>()
  const aside = new Set<LetterId>()
  for (const event of story) {
    if (event.type === 'unwritten') forget(tries, event.node)
    if (event.type === 'quarantined') {
      const { id, place } = event
      if (aside.has(id)) return broken(`message ${id} was quarantined twice`)
      if (lastPlace.get(id) !== place) return broken(`message ${id} was tried after it was quarantined`)
      aside.add(id)
    }
    if (event.type === 'stumbled') {
      const { id, node, place, stay } = event
      const count = (tries.get(`${stay} ${id}`)?.count ?? 0) + 1
      if (count > triesMax) return broken(`message ${id} was tried ${count} times on ${node}`)
      tries.set(`${stay} ${id}`, { node, count })
      lastPlace.set(id, place)
    }
  }
  return kept(aside.size, 'quarantined messages')
}

function forget(tries: Map<string, { readonly node: string }>, of: string): void {
  for (const [key, { node }] of tries) if (node === of) tries.delete(key)
}

/**
 * Messages that reached the attempt limit within one activation.
 * @param isCertain ignore attempts that were followed by a failed write
 */
export function triedOut(story: PoisonStory, triesMax: number, isCertain: boolean): Set<LetterId> {
  const tries = new Map<string, { readonly node: string; readonly id: LetterId; count: number }>()
  const out = new Set<LetterId>()
  for (const event of story) {
    if (event.type === 'quarantined') out.add(event.id)
    if (event.type === 'unwritten' && isCertain) forget(tries, event.node)
    if (event.type === 'stumbled') {
      const { id, node, stay } = event
      tries.set(`${stay} ${id}`, { node, id, count: (tries.get(`${stay} ${id}`)?.count ?? 0) + 1 })
    }
  }
  for (const { id, count } of tries.values()) if (count >= triesMax) out.add(id)
  return out
}
