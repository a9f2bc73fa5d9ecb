// Tests the parsing of the packet filter's sources.
import { expect, test } from 'vitest'
import { parseNetwork } from '../../../../node/cluster/filter/ip-network.ts'

test.each([
  ['192.0.2.7', '192.0.2.7', '00000000000000000000ffffc0000207', 128],
  [' 192.0.2.0/24', '192.0.2.0/24', '00000000000000000000ffffc0000200', 120],
  ['::ffff:192.0.2.7', '192.0.2.7', '00000000000000000000ffffc0000207', 128],
  ['2001:DB8:0::/32', '2001:db8::/32', '20010db8000000000000000000000000', 32],
  ['::1', '::1', '00000000000000000000000000000001', 128],
])('parses %s', (given, text, address, prefixBits) => {
  expect(parseNetwork(given)).toEqual({ text, address, prefixBits })
})

test.each([
  '',
  'abc',
  '192.0.2',
  '192.0.2.256',
  '192.0.02.7',
  '192.0.2.7/24',
  '192.0.2.7/33',
  '0.0.0.0/0',
  '1::2::3',
])('rejects "%s"', (given) => expect(parseNetwork(given)).toBeUndefined())
