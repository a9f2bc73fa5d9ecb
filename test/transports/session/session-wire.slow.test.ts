// Runs the Wire contract on sessions over reliable, fragmenting and failing in-memory networks.
import { describe } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { wireContract } from '../../contracts/wire.ts'
import { sessionPair } from './session-pair.ts'
import type { Wire } from '../../../runtime/contracts/wire.ts'
import type { PairOptions } from './session-pair.ts'

function wires(options: Omit<PairOptions, 'clock'> = {}): [Wire, Wire] {
  const { near, far } = sessionPair({ clock: new ManualClock(), ...options })
  return [near.session, far.session]
}

const narrow = {
  signals: { records: 1_000, bytes: 20_000 },
  messages: { records: 1_000, bytes: 100_000 },
}

describe('over a reliable network', () => {
  wireContract(() => wires())
})

describe('with small windows', () => {
  wireContract(() => wires({ session: { room: narrow } }))
})

describe('over a network that fragments data', () => {
  wireContract(() => wires({ shape: { pieceBytesMax: 3_000 } }))
})

describe('over streams that break after some hundred kilobytes', () => {
  const random = seededRandom(3)
  wireContract(() =>
    wires({
      line: { redialMs: { min: 0, max: 0 } },
      opened: (pair) => {
        pair.breakAfter('a', 100_000 + random.integer(200_000))
        pair.breakAfter('b', 100_000 + random.integer(200_000))
      },
    }),
  )
})
