// Tests converting council rejections to faults.
import { expect, test } from 'vitest'
import { refusalCodes } from '../../../../runtime/cluster/commands/result.ts'
import { refusalFault } from '../../../../node/cluster/consensus/refusal-fault.ts'
import type { RefusedCode } from '../../../../node/cluster/consensus/refusal-fault.ts'

const codes: readonly RefusedCode[] = [
  'member-unknown',
  'member-revoked',
  'member-ended',
  'member-draining',
  'name-taken',
  'cluster-full',
  'homes-full',
  'home-stale',
  'place-split',
  'lease-taken',
  'leases-full',
  'settings-full',
  'revocations-full',
  'command-malformed',
  'member-outdated',
  'journal-foreign',
]

test('covers every rejection code', () => {
  expect(codes).toEqual([...refusalCodes])
})

test.each(codes)('converts "%s" to a fault with details', (code) => {
  const home = { top: 'bank', member: 3, epoch: 7 }
  const fault = refusalFault('Cannot claim "bank"', code, { why: 'no', hint: 'Go.', home })
  expect(fault).toMatchObject({
    code,
    message: 'Cannot claim "bank": no',
    hint: 'Go.',
    details: { top: 'bank', member: 3 },
  })
})
