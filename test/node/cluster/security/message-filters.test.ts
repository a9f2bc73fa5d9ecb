// Which sender and name a message filter judges.
import { expect, test } from 'vitest'
import { MessageFilters } from '../../../../node/cluster/security/message-filters.ts'

const [core, edge, other, gone] = [-1, -2, -3, -4]
const members = [
  undefined,
  { name: 'core', kind: 'trusted' },
  { name: 'edge', kind: 'local' },
  { name: 'other', kind: 'local' },
]
const create = () => new MessageFilters({ id: 'test', facts: { member: (number) => members[number] } })
const read = { name: 'read' }

test.each([
  [edge, edge, true],
  [edge, core, true],
  [other, core, false],
  [edge, other, false],
  [0, other, false],
  [0, core, true],
  [gone, core, false],
])('judges the origin %i and, if it is untrusted, the forwarder %i', (origin, forwarder, isAllowed) => {
  const filters = create()
  filters.set('test', ({ node }) => node === 'edge')
  expect(filters.allows(origin, forwarder, 'a', read)).toBe(isAllowed)
})

test('unwraps reliable messages, and denies malformed ones', () => {
  const filters = create()
  filters.set('test', ({ message }) => message !== 'write')
  const allows = (payload) =>
    filters.allows(edge, edge, 'a', { name: '$reliable', payload: { name: '$call', payload } })
  expect([read, { name: 'write' }, null].map(allows)).toEqual([true, false, false])
})

test('denies untrusted senders until a declared filter is set', () => {
  const filters = create()
  const apps = [{ name: 'guard', spec: { filtersMessages: true } }]
  filters.install({ coordinator: { rootHost: { endpoint: { arrivals: {} } } }, definitions: { apps } })
  const allowed = () => [core, edge].map((node) => filters.allows(node, node, 'a', read))
  expect(allowed()).toEqual([true, false])
  filters.set('guard', () => true)
  expect(allowed()).toEqual([true, true])
  filters.set('broken', () => JSON.parse(''))
  expect(allowed()).toEqual([false, false])
})
