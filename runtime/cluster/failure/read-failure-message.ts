// Validates failure detection messages from peers.
import { isCount, isRecord } from '../../base/predicates.ts'
import { suspicionsMax, phiMax } from './suspicion.ts'
import type { Heartbeat, FailureMessage } from './failure-message.ts'
import type { Suspicion } from './suspicion.ts'

type Fields = Readonly<Record<string, unknown>>

/** @returns undefined if invalid; unknown fields are dropped */
export function readFailureMessage(value: unknown): FailureMessage | undefined {
  if (!isRecord(value)) return undefined
  const { type, nonce, subject, sequence } = value
  switch (type) {
    case 'beat':
      return readBeat(value)
    case 'grant':
      return isCount(sequence) ? { type, sequence } : undefined
    case 'ping':
    case 'pong':
      return isCount(nonce) ? { type, nonce } : undefined
    case 'probe':
    case 'alive':
      return isCount(nonce) && isCount(subject) ? { type, nonce, subject } : undefined
    default:
      return undefined
  }
}

function readBeat(fields: Fields): Heartbeat | undefined {
  const { member, sequence, view, lagMs, isActing, heard, heardMs, opinions: suspicions } = fields
  if (!isCount(member) || !isCount(sequence) || !isCount(view) || !isCount(heard)) return undefined
  if (!isTime(lagMs) || !isTime(heardMs) || typeof isActing !== 'boolean') return undefined
  if (!Array.isArray(suspicions) || suspicions.length > suspicionsMax) return undefined
  const read: Suspicion[] = []
  for (const one of suspicions as readonly unknown[]) {
    const suspicion = readSuspicion(one)
    if (suspicion === undefined) return undefined
    read.push(suspicion)
  }
  return { type: 'beat', member, sequence, view, lagMs, isActing, heard, heardMs, opinions: read }
}

function readSuspicion(value: unknown): Suspicion | undefined {
  if (!isRecord(value)) return undefined
  const { member, says, evidence, silentMs, phi, forMs, hadConnection, flaps, heardBy } = value
  if (says !== 'suspects' && says !== 'link-broken') return undefined
  if (evidence !== 'silence' && evidence !== 'unreachable' && evidence !== 'refused') return undefined
  if (!isCount(member) || !isTime(silentMs) || !isTime(forMs) || !isCount(flaps)) return undefined
  if (!isTime(phi) || phi > phiMax || typeof hadConnection !== 'boolean') return undefined
  if (!Array.isArray(heardBy) || heardBy.length > suspicionsMax || !heardBy.every(isCount)) return undefined
  return { member, says, evidence, silentMs, phi, forMs, hadConnection, flaps, heardBy: heardBy.slice() }
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value < Infinity
}
