// Tests aggregation of rejection counters.
import { expect, test } from 'vitest'
import { rejectionCounts } from '../../../node/cluster/rejection-counts.ts'

test('sums all sources by reason and omits zero counts', () => {
  const counts = rejectionCounts({
    peerRpc: { refused: new Map([['call-refused', 2]]) },
    peerNetwork: {
      refused: [
        new Map([['peer-revoked', 1]]),
        new Map([
          ['peer-refused', 3],
          ['peer-revoked', 4],
        ]),
      ],
    },
    groups: { refused: 5 },
    councilClient: { council: { counts: { messagesBad: 6 } } },
    monitorDriver: { malformed: 7 },
    mirrors: { malformed: 0 },
  })
  expect(counts).toEqual({
    'call-refused': 2,
    'peer-revoked': 5,
    'peer-refused': 3,
    'groups-refused': 5,
    'council-refused': 6,
    'sentinel-malformed': 7,
  })
})
