// C-POISON: a reliable message that always fails is retried up to the limit, then quarantined for good.
import { broken, kept } from './verdict.ts'
import type { MessageId } from '../history/delivery-history.ts'
import type { Verdict } from './verdict.ts'
import type { QuarantinedLine } from '../history/run-log.ts'

/** A handler failed on a reliable message. */
export interface FailedAttempt {
  readonly type: 'stumbled'
  readonly id: MessageId
  readonly node: string
  /** The runtime. */
  readonly place: number
  /** Activation id. Attempts are counted in memory and reset on each activation. */
  readonly stay: number
}

/** A journal write failed, possibly the record of a final attempt. */
export interface WriteFailed {
  readonly type: 'unwritten'
  readonly node: string
}

/** Chronological, with the final quarantine contents last. */
export type PoisonHistory = readonly (FailedAttempt | WriteFailed | QuarantinedLine)[]

/** Guarantee D3 for poison messages. */
export function checkPoison(history: PoisonHistory, triesMax: number): Verdict {
  const tries = new Map<string, { readonly node: string; count: number }>()
  const lastPlace = new Map<MessageId, number>()
  const quarantined = new Set<MessageId>()
  for (const event of history) {
    if (event.type === 'unwritten') forget(tries, event.node)
    if (event.type === 'quarantined') {
      const { id, place } = event
      if (quarantined.has(id)) return broken(`message ${id} was quarantined twice`)
      if (lastPlace.get(id) !== place) return broken(`message ${id} was tried after it was quarantined`)
      quarantined.add(id)
    }
    if (event.type === 'stumbled') {
      const { id, node, place, stay } = event
      const count = (tries.get(`${stay} ${id}`)?.count ?? 0) + 1
      if (count > triesMax) return broken(`message ${id} was tried ${count} times on ${node}`)
      tries.set(`${stay} ${id}`, { node, count })
      lastPlace.set(id, place)
    }
  }
  return kept(quarantined.size, 'quarantined messages')
}

function forget(tries: Map<string, { readonly node: string }>, of: string): void {
  for (const [key, { node }] of tries) if (node === of) tries.delete(key)
}

/**
 * Messages that reached the attempt limit within one activation.
 * @param isCertain ignore attempts that were followed by a failed write
 */
export function exhaustedMessages(
  history: PoisonHistory,
  triesMax: number,
  isCertain: boolean,
): Set<MessageId> {
  const tries = new Map<string, { readonly node: string; readonly id: MessageId; count: number }>()
  const out = new Set<MessageId>()
  for (const event of history) {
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
