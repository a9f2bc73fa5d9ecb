// Retrying writes of the address files.
import { expect, test, vi } from 'vitest'
import { RetryingFile, writeRetryMs } from '../../../../node/cluster/discovery/retrying-file.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'

test('retries a failed write until it succeeds, and reports it once', async () => {
  const clock = new ManualClock()
  const full = new Error('the disk is full')
  const replace = vi.fn<() => Promise<void>>().mockRejectedValueOnce(full).mockRejectedValueOnce(full)
  const faults: unknown[] = []
  const file = new RetryingFile({ replace } as never, 'peers.json', {
    clock,
    failed: (fault) => faults.push(fault),
  })
  file.save('[]')
  for (let round = 0; round < 5; round++) {
    await file.settled()
    await clock.advance(writeRetryMs)
  }
  expect(replace).toHaveBeenCalledTimes(3)
  expect(replace).toHaveBeenLastCalledWith('peers.json', '[]')
  expect(faults).toEqual([full])
})
