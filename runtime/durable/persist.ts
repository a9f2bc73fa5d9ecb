// Validates and performs `self.persist`, `self.save` and `self.forget`.
import { readHistory } from './state/history.ts'
import { checkPayload } from '../messaging/ref.ts'
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'
import { storedCopy } from './state/stored-copy.ts'
import { checkStorable } from './state/storable.ts'
import type { Cell } from '../cell/cell.ts'
import type { DurableContext } from './durable-context.ts'
import type { JournalEvent } from '../contracts/commit.ts'

/** Events in one call of `persistAll`. A handler that makes several calls can store more. */
export const eventsAtOnceMax = 10_000

/** Writes one event. @throws {Fault} those of `Self.persist` */
export function persistEvent(cell: Cell, name: string, payload: unknown): Promise<void> {
  cell.noteWrite()
  return persisting(cell).persist([checked(cell, name, payload)])
}

/** Writes events, all or none. @throws {Fault} those of `Self.persist` */
export function persistEvents(
  cell: Cell,
  events: readonly (readonly [name: string, payload?: unknown])[],
): Promise<void> {
  const durable = persisting(cell)
  if (events.length === 0 || events.length > eventsAtOnceMax) {
    throw new Fault(
      'events-invalid',
      `Cannot persist in "${cell.path}": ${events.length} events are not 1 to ${eventsAtOnceMax}`,
      { hint: 'Give at least one event, and split many over several commits.' },
    )
  }
  cell.noteWrite()
  // Index instead of destructuring: an iterator per event would dominate the cost.
  return durable.persist(events.map((event) => checked(cell, event[0], event[1])))
}

function persisting(cell: Cell): DurableContext {
  const durable = durableOf(cell, 'persist')
  if (cell.definition.keepsState) throw volatile(cell, 'persist', 'it uses durable state, not events')
  return durable
}

function checked(cell: Cell, name: string, payload: unknown): JournalEvent {
  const { definition, host } = cell
  if (!definition.events.has(name)) throw unknownEvent(cell, name)
  if (host.isStrict) checkPayload(host, `persist "${name}" in "${cell.path}"`, payload)
  // A replayed event shares no object with the state or with other events. Entities and workflows see to that themselves.
  const isCopied = typeof payload === 'object' && !definition.ownsPayloads
  if (isCopied) checkStorable(payload, `persist "${name}" in "${cell.path}"`, { name: 'payload' })
  return [name, isCopied ? storedCopy(payload) : payload, definition.eventVersion(name)]
}

/** Writes the state as it is. @throws {Fault} those of `Self.save` */
export function saveState(cell: Cell): Promise<void> {
  const durable = durableOf(cell, 'save the state')
  cell.noteWrite()
  if (!cell.definition.keepsState) throw volatile(cell, 'save the state', 'it is event-sourced')
  // Left over from `defineActor`: an entity saves when its handler returns.
  if (cell.definition.isAtomic) return Promise.resolve()
  try {
    if (cell.host.isStrict) checkStorable(cell.state, `save the state of "${cell.path}"`, { name: '$' })
  } catch (error) {
    if (Fault.is(error)) durable.saveRefused(error)
    throw error
  }
  return durable.save()
}

/**
 * Deletes the actor's journal records.
 * @throws {Fault} those of `Self.forget`
 */
export function forgetAll(cell: Cell): Promise<void> {
  const durable = durableOf(cell, 'forget')
  cell.host.tenancy?.checkRemoval('forget', cell.path)
  if (cell.definition.isAtomic) return durable.forget()
  const { count } = durable.outbox
  if (count > 0) {
    throw new Fault(
      'letters-waiting',
      `Cannot forget in "${cell.path}": ${count} of its reliable messages are unacknowledged`,
      {
        hint: 'Wait for the acknowledgements; inspect the receivers with "why".',
      },
    )
  }
  durable.outbox.renew()
  const forgotten = durable.forget()
  // Restage the current message's mark so that it is not redelivered.
  const inHand = cell.host.current?.to === cell ? cell.host.current : cell.current
  inHand?.origin?.receipt?.stage()
  return forgotten
}

/** @throws {Fault} those of `Self.history` */
export async function historyOf(cell: Cell, options: object): Promise<unknown> {
  const { definition, path: id } = cell
  if (definition.events.size === 0) throw volatile(cell, 'read the history', 'it has no events')
  return await readHistory({ definition, id }, durableOf(cell, 'read the history'), options)
}

function durableOf(cell: Cell, attempt: string): DurableContext {
  const durable = cell.extrasIfAny?.durable
  if (durable === undefined) throw volatile(cell, attempt, 'its definition has neither events nor durable')
  return durable
}

function volatile(cell: Cell, attempt: string, why: string): Fault {
  return new Fault('actor-volatile', `Cannot ${attempt} in "${cell.path}": ${why}`, {
    hint: `In "${cell.definition.name}", declare events to use persist, or durable: 'state' to use save.`,
  })
}

function unknownEvent(cell: Cell, name: string): Fault {
  const known = [...cell.definition.events.keys()].join(', ')
  return new Fault(
    'event-unknown',
    `Cannot persist "${escapeText(name, 64)}" in "${cell.path}": its definition has no such event`,
    { hint: `Use one of: ${known}.` },
  )
}
