// Dispatches system messages: reliable messages, idempotent asks, acknowledgements and reminders.
import { participantOf } from './transaction/participant.ts'
import { lockedName, lockName, stepName, transactionInvalid } from '../protocol/transaction-messages.ts'
import { revert } from './state/revert.ts'
import {
  ackName,
  arrivedName,
  letterName,
  reminderName,
  revertName,
  reliableName,
  onceName,
  pingName,
  convertName,
  importName,
  releaseName,
  stuckName,
  parseReminder,
} from '../protocol/system-messages.ts'
import { drop } from '../messaging/router.ts'
import { receiveReliable } from './reliable/inbox.ts'
import { takeLetterRequest } from './reliable/letter-replay.ts'
import { resumeLetters } from './reliable/stored-letters.ts'
import { receiveIdempotentAsk } from './keys/idempotent-ask.ts'
import { expireKeys, releaseKey, stageTimedExpiry } from './keys/key-expiry.ts'
import { convert } from './state/convert.ts'
import { entityUnknown } from './existence.ts'
import { importState } from './state/import-state.ts'
import { internalKindOf } from './timers/internal-kinds.ts'
import { revivalPing } from './timers/revival.ts'
import type { Durable } from './durable.ts'
import type { StuckRequest } from '../contracts/stuck.ts'
import type { LockRequest } from '../protocol/transaction-messages.ts'
import type { Cell } from '../cell/cell.ts'
import type { Envelope, Postponed } from '../protocol/envelope.ts'

/** Returns the unwrapped user message, `taken` if it was handled here, or `dropped` for a dead letter. */
export function dispatchSystemMessage(
  cell: Cell,
  envelope: Envelope,
): Envelope | Postponed | 'taken' | 'dropped' {
  const durable = cell.extrasIfAny?.durable as Durable | undefined
  switch (envelope.name) {
    case reliableName:
      return receiveReliable(cell, envelope)
    case onceName:
      return receiveIdempotentAsk(cell, envelope)
    case reminderName:
      return durable === undefined ? 'taken' : fire(cell, durable, envelope)
    case ackName:
      // A non-durable successor at this path has nothing outstanding.
      if (durable === undefined || durable.outbox.take(envelope.payload)) return 'taken'
      break
    case lockName:
    case lockedName:
    case stepName:
      // What an untrusted node sends arrives in a call.
      if (envelope.call === undefined) return dispatchTransaction(cell, envelope)
      break
    case revertName:
      if (durable !== undefined && envelope.call?.isUntrusted !== true) return revert(cell, durable, envelope)
      break
    case stuckName:
      if (durable === undefined || envelope.call?.isUntrusted === true) break
      return durable.stuck.take(Object(envelope.payload) as StuckRequest, envelope.origin)
    case letterName:
      if (durable === undefined || envelope.call?.isUntrusted === true) break
      return takeLetterRequest(cell, durable, envelope)
    case convertName:
      if (durable === undefined || envelope.call?.isUntrusted === true) break
      return convert(cell, durable, envelope)
    case importName:
      if (durable?.atomic === undefined || envelope.call?.isUntrusted === true) break
      return importState(cell, durable, envelope)
    case releaseName:
      if (durable !== undefined && envelope.call?.isUntrusted !== true)
        for (const release of [envelope.payload].flat()) releaseKey(cell, durable, release)
      return 'taken'
    case pingName:
      if (envelope.payload === 'keys' && durable?.atomic !== undefined)
        stageTimedExpiry(cell, durable.deliveryState.capture())
      if (envelope.payload === revivalPing) cell.atomic?.revival.checkMark()
      if (envelope.payload === 'states') {
        void cell.atomic?.dropReplacedStates()
        if (cell.accepted === 1) cell.host.passivateSoon(cell)
      }
      if (envelope.payload === 'exists' && cell.atomic?.isMissing === true)
        envelope.origin?.refuse(entityUnknown(cell))
      else
        envelope.origin?.settle(
          envelope.payload === 'has-data' ? durable?.stored.log.willHaveData : undefined,
        )
      return 'taken'
    case arrivedName:
      durable?.outbox.write()
      return 'taken'
  }
  drop(cell, envelope, 'message-unknown')
  return 'dropped'
}

/** A timer of the app, or one of Troupe's own records, is due. */
function fire(cell: Cell, durable: Durable, envelope: Envelope): Envelope | Postponed | 'taken' | 'dropped' {
  const record = durable.deliveryState.internal.get(parseReminder(envelope.payload)?.key ?? '')
  const kind = record && internalKindOf(record)
  if (kind === 'letter') return resumeLetters(cell, durable)
  return kind === 'keys' ? expireKeys(cell, durable) : durable.reminders.take(envelope)
}

function dispatchTransaction(cell: Cell, envelope: Envelope): Envelope | Postponed | 'taken' {
  const { name, payload, origin } = envelope
  const participant = participantOf(cell)
  if (participant === undefined)
    origin?.refuse(
      transactionInvalid(
        `"${cell.path}" is not made by defineEntity`,
        'An actor keeps its data when its definition changes to defineEntity. A workflow cannot take part.',
      ),
    )
  else if (name === lockedName) return participant.hold()
  else if (name === stepName) participant.receive(envelope)
  else if (origin !== undefined) return participant.request(Object(payload) as LockRequest, origin)
  return 'taken'
}
