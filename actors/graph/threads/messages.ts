// What the graph's threads exchange.
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import type { MessagePort } from 'node:worker_threads'

export interface ThreadData {
  readonly job: 'queries' | 'tables' | 'agents'
  readonly port: MessagePort
  /** Set to 1 when the main thread has answered a question. */
  readonly answered: Int32Array
}

export interface Call {
  readonly method: string
  readonly args: readonly unknown[]
}

/** An error has a hint if it is a fault. */
export type Outcome =
  | { readonly value: unknown }
  | { readonly error: { code: string; message: string; hint?: string; details?: Fault['details'] } }

export async function outcomeOf(work: () => unknown): Promise<Outcome> {
  try {
    return { value: await work() }
  } catch (error) {
    const { code = '' } = error as { code?: string }
    const ofFault = Fault.is(error) && { hint: error.hint, details: error.details }
    return { error: { code, message: messageOf(error), ...ofFault } }
  }
}

export function valueOf(outcome: Outcome): unknown {
  if ('value' in outcome) return outcome.value
  const { code, message, hint, details = {} } = outcome.error
  throw hint === undefined
    ? Object.assign(new Error(message), { code })
    : new Fault(code, message, { hint, details })
}
