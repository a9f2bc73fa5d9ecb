// Which sender and name a message filter judges.
import { expect, test } from 'vitest'
import { MessageFilters } from '../../../../node/cluster/authorization/message-filters.ts'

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
  [edge, false, true],
  [core, false, false],
  [other, false, false],
  [gone, false, false],
  [other, true, false],
  [core, true, true],
])('judges a message from node %i; returned: %s', (node, isReturned, isAllowed) => {
  const filters = create()
  filters.set('test', ({ node }) => node === 'edge')
  expect(filters.allows(node, 'a', read, isReturned)).toBe(isAllowed)
})

test('unwraps reliable messages, and denies malformed ones', () => {
  const filters = create()
  filters.set('test', ({ message }) => message !== 'write')
  const allows = (payload) =>
    filters.allows(edge, 'a', { name: '$reliable', payload: { name: '$call', payload } })
  expect([read, { name: 'write' }, null].map(allows)).toEqual([true, false, false])
})

test('denies untrusted senders until a declared filter is set', () => {
  const filters = create()
  const apps = [{ name: 'guard', spec: { filtersMessages: true } }]
  filters.install({ coordinator: { rootHost: { endpoint: { inbound: {} } } }, definitions: { apps } })
  const allowed = () => [core, edge].map((node) => filters.allows(node, 'a', read))
  expect(allowed()).toEqual([true, false])
  filters.set('guard', () => true)
  expect(allowed()).toEqual([true, true])
  filters.set('broken', () => JSON.parse(''))
  expect(allowed()).toEqual([false, false])
})
