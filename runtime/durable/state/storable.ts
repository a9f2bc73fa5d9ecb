// The one verdict on a value that becomes a part of a durable state. Copies, patches and the codec's fast paths would
// each drop something else of a value that fails here, so it is checked before any of them sees it.
import { Fault } from '../../faults/fault.ts'
import { isRef } from '../../messaging/ref.ts'
import { judgePayload, payloadNodesMax } from '../../protocol/payload.ts'
import type { PayloadSize } from '../../protocol/payload.ts'

/** No stored state has more values, since its reader would refuse it. */
export const storedValuesMost: number = 4 * payloadNodesMax

interface StorableOptions {
  /** Stands for the value in the path of a problem. */
  readonly name?: string
  readonly valuesMax?: number
}

/**
 * @param attempt completes "Cannot …"
 * @returns how many values it has
 * @throws {Fault} `payload-unencodable`
 */
export function checkStorable(value: unknown, attempt: string, options?: StorableOptions): number {
  return measureStorable(value, attempt, options).values
}

/** Like `checkStorable`. */
export function measureStorable(
  value: unknown,
  attempt: string,
  { name = 'state', valuesMax = payloadNodesMax }: StorableOptions = {},
): PayloadSize {
  const verdict = judgePayload(value, { isRef, valuesMax, isStored: true })
  if (verdict.problem === undefined) return verdict
  const { path, what } = verdict.problem
  throw new Fault('payload-unencodable', `Cannot ${attempt}: ${name}${path.slice(1)} is ${what}`, {
    hint: 'Keep plain data, Map, Set, Date, bytes, refs or Faults in the state.',
  })
}

/** The limit for the successors of a stored state. Release 0.9.0 let patches take a state past `payloadNodesMax`. */
export function valuesMaxAfter(stored: unknown): number {
  const verdict = judgePayload(stored, { isRef, valuesMax: storedValuesMost })
  return Math.max(payloadNodesMax, verdict.problem === undefined ? verdict.values : 0)
}
