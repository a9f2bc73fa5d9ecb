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
const create = (setting?) =>
  new MessageFilters({
    id: 'test',
    facts: {
      member: (number) => members[number],
      setting: () => setting,
      under: (path) => ({ definition: `${path}@1` }),
    },
  })
const read = { name: 'read' }

test.each([
  [edge, true],
  [core, false],
  [other, false],
  [gone, false],
])('judges a message from node %i', (node, isAllowed) => {
  const filters = create()
  filters.set('test', ({ node }) => node === 'edge')
  expect(filters.allows(node, 'a', read)).toBe(isAllowed)
})

test('a closed cluster lets an untrusted node reach only what is opened, and filters still apply', () => {
  const filters = create('closed')
  filters.install({
    name: 'core',
    coordinator: { rootHost: { endpoint: { inbound: {} } }, directory: { homes: { under() {} } } },
    definitions: { apps: [], allowsUntrustedNodes: (name) => name === 'avatar' },
  })
  const reached = (node) => ['avatar', 'bank', 'sensor'].filter((path) => filters.allows(node, path, read))
  expect([reached(core), reached(edge)]).toEqual([['avatar', 'bank', 'sensor'], ['avatar']])
  expect(['status', '$kill'].map((name) => filters.allows(edge, 'core/node$0', { name }))).toEqual([
    true,
    false,
  ])
  filters.open('policy', ({ path }) => path === 'sensor')
  expect(reached(edge)).toEqual(['avatar', 'sensor'])
  filters.set('app', ({ path }) => path === 'bank')
  expect(reached(edge)).toEqual([])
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
