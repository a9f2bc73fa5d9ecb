// Commands that inspect and operate a cluster.
import { expect, test } from 'vitest'
import { consoleCommands as commands } from '../../../../../node/console/console-commands.ts'
import { NodeDesk, openDesks } from '../../../console/fixtures/cluster-console.ts'
import { openConsole } from '../../../console/fixtures/test-console.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'
import { viewOf } from '../../../../../node/console/shell/renderer.ts'

const three = ['a', 'b', 'c'] as const

test("nodes lists each member's number, council role and connectivity", async () => {
  await using consoles = await openDesks(three)
  const { nodes, node, cluster } = (await consoles.desk('b').data('nodes')) as {
    nodes: Record<string, unknown>[]
    node: string
    cluster: string
  }
  expect([cluster, node]).toEqual(['test', 'b'])
  expect(nodes).toMatchObject([
    { name: 'a', number: 1, kind: 'initial', status: 'up', council: 'leader', link: 'up', isFrozen: false },
    { name: 'b', number: 2, kind: 'trusted', status: 'up', link: 'self', rttMs: 0 },
    { name: 'c', number: 3, kind: 'trusted', status: 'up', link: 'up', actors: 0 },
  ])
  expect(nodes[2]?.['rttMs']).toBeGreaterThan(0)
  expect(await consoles.desk('a').run('nodes')).toMatch(/^test {2}3 nodes, view \d+\nNODE +MEMBER +KIND/)
})

test('cluster shows the council, lease, homes and shards', async () => {
  await using consoles = await openDesks(three)
  const { cluster } = consoles
  await cluster.until(() => cluster.node('b').cluster.councilClient.council.voters.length === 3)
  await consoles.desk('a').run('spawn counter clicks --node c')
  const told = await consoles.desk('b').data('cluster')
  expect(told).toMatchObject({
    cluster: 'test',
    node: 'b',
    member: 2,
    leader: 'a',
    role: 'follower',
    voters: expect.arrayContaining(['a', 'b', 'c']),
    mayAct: true,
    members: { joining: 0, up: 3, draining: 0 },
    homes: 1,
    homeless: 0,
    shards: { a: expect.any(Number), b: expect.any(Number), c: expect.any(Number) },
  })
  const text = await consoles.desk('b').run('cluster')
  expect(text).toMatch(/^leader +a$/m)
  expect(text).toMatch(/^lease +valid for at least \d+/m)
  expect(text).toMatch(/^homes +1$/m)
})

test('a node without a quorum reports that it is frozen and has no leader', async () => {
  await using consoles = await openDesks(three)
  const { cluster } = consoles
  const heal = cluster.cutOff(['c'])
  await cluster.until(() => !cluster.node('c').cluster.mayAct)
  expect(await consoles.desk('c').run('cluster')).toMatch(/^lease +✖ expired: the node is frozen$/m)
  heal()
  await cluster.until(() => cluster.node('c').cluster.mayAct)
})

test('a node that has just joined waits for its lease, and is not called frozen', async () => {
  await using cluster = new TestCluster()
  await cluster.start('a')
  const harness = new NodeDesk(await cluster.start('b'), cluster)
  expect(harness.node.cluster?.mayAct).toBe(false)
  expect(await harness.run('cluster')).toMatch(/^lease +pending: the node is not active yet$/m)
  expect(await harness.data('nodes')).toMatchObject({ nodes: [{}, { status: 'up', isFrozen: false }] })
  expect(harness.node.cluster?.mayAct).toBe(false)
})

test("homes shows each root's node and applies filters", async () => {
  await using consoles = await openDesks(three)
  const a = consoles.desk('a')
  await a.run(
    'spawn counter clicks --node b',
    'spawn counter bank/ada --on-node-loss wait',
    'spawn counter bank/bob --node c --on-node-loss stop',
  )
  expect(await consoles.desk('b').data('homes')).toMatchObject({
    total: 3,
    homes: [
      { path: 'bank/ada', node: 'a', onLoss: 'wait', isSettled: true, definition: 'counter@1' },
      { path: 'bank/bob', node: 'c', onLoss: 'stop' },
      { path: 'clicks', node: 'b', member: 2, onLoss: 'rehome' },
    ],
  })
  expect((await a.run(`homes 'bank/*' --node c`)).split('\n')).toEqual([
    expect.stringMatching(/^PATH +NODE +EPOCH +ON LOSS +DEFINITION$/),
    expect.stringMatching(/^bank\/bob +c +\d+ +stop +counter@1$/),
  ])
  expect(await a.run('homes --node d')).toMatch(/^node-unknown: .*unknown node "d"/)
})

test('why and views show the evidence for a removal', async () => {
  await using consoles = await openDesks(three)
  const { cluster } = consoles
  await consoles.desk('a').run('spawn counter clicks --node c')
  cluster.kill('c')
  const b = consoles.desk('b')
  await cluster.until(() => b.node.cluster?.facts.memberCount === 2)
  const text = await b.run('why c')
  expect(text).toMatch(
    /^node +c\nstatus +not a member\n\n.* {2}member 3 removed in view \d+, proposed by a\n {2}c is removed: /,
  )
  expect(text).toMatch(/^ {2}roots: 1 rehomed$/m)
  expect(text).toMatch(/^ {4}against it +2 of 2$/m)
  expect(text).toMatch(/^ {4}decided by +1 in term \d+/m)
  expect(text).not.toContain('timing.leaseMs')
  expect(await b.data('why c')).toMatchObject({
    about: 'node',
    number: null,
    ended: [{ end: 'removed', rehomed: 1, facts: expect.arrayContaining([{ name: 'subject', value: 3 }]) }],
  })
  const seen = await b.run('views')
  expect(seen).toMatch(/^view \d+\nAT +VIEW +NODE/)
  expect(seen).toMatch(/ c +3 +removed +a +1 rehomed +c is removed/)
  expect(seen).toMatch(/node-lost +c/)
  expect(await b.run('why a')).toMatch(/^node +a\nstatus +up, member 1\nNo departures are recorded/)
  expect(await b.run('why nobody')).toMatch(/^actor-unknown/)
})

test('moves an actor to another node and back with its state', async () => {
  await using consoles = await openDesks(three)
  const [a, c] = [consoles.desk('a'), consoles.desk('c')]
  await a.run('spawn counter clicks --node b', 'tell clicks increment 3')
  expect(await c.run('move clicks a --dry-run')).toMatch(
    /^would move clicks from node b to node a: 1 actor, about \d+ bytes, with a pause of about 2ms$/,
  )
  expect(await c.run('move clicks a')).toMatch(/^✔ moved clicks from node b to node a: .*, paused for \S+$/)
  expect(await c.run('move clicks a')).toBe('clicks is already on node a')
  expect(await c.run('ask clicks value')).toBe('3')
  expect(await c.run('move clicks berlin')).toMatch(/^node-unknown: /)
  await c.run('spawn family f 1')
  expect(await a.run('move f b --dry-run')).toMatch(/^✖ state-unmovable: /)
})

test('drain moves roots away and blocks placement until undone', async () => {
  await using consoles = await openDesks(three)
  const a = consoles.desk('a')
  const b = consoles.desk('b')
  await a.run('spawn counter clicks --node b', 'tell clicks increment 3')
  expect(await a.run('drain b --dry-run')).toMatch(
    /^✔ up {2}b accepts roots; 1 root.*\n {2}clicks {2}→ [ac]$/,
  )
  expect(await a.run('drain b --no-move')).toMatch(
    /^▽ draining {2}b accepts no new roots; 1 root and \d+ shards? there\n {2}clicks {2}→ [ac]$/,
  )
  // Run on a follower: the leader must accept its proposal about another node.
  const c = consoles.desk('c')
  expect(c.node.cluster!.councilClient.council.role).not.toBe('leader')
  expect(await c.run('drain b --undo')).toMatch(/^✔ up {2}b accepts roots/)
  const nameless = (await b.run('spawn counter')).split(' ', 1)[0]
  await b.run(`tell ${nameless} increment 5`)
  expect(await a.run('drain b --dry-run')).toMatch(`\n  ${nameless}  → `)
  expect(await a.run('drain b')).toMatch(
    /^▽ draining {2}b accepts no new roots; 2 moved away, paused for \S+ at most; 0 roots and 0 shards there$/,
  )
  expect(await a.run('ask clicks value')).toBe('3')
  expect(await a.run(`ask ${nameless} value`)).toBe('5')
  expect(await a.run('spawn counter more --node b')).toMatch(/^(node|member)-draining: /)
  expect(await a.run('nodes')).toMatch(/^b .*▽ draining/m)
  expect(await a.run('drain b --undo')).toMatch(/^✔ up {2}b accepts roots; 0 roots/)
  expect(await a.run('spawn counter more --node b')).toBe('more  node b')
})

test('simulates a partition without cutting links', async () => {
  await using consoles = await openDesks(three)
  const { cluster } = consoles
  await cluster.until(() => cluster.node('a').cluster.councilClient.council.voters.length === 3)
  const a = consoles.desk('a')
  await a.run('spawn counter clicks --node c')
  const outcome = await a.data(`cluster simulate-partition --sides 'a,b|c'`)
  expect(outcome).toMatchObject({
    sides: [['a', 'b'], ['c']],
    leader: 'a',
    quorum: 2,
    nodes: [
      { node: 'a', side: 1, fate: 'acts' },
      { node: 'b', side: 1, fate: 'acts' },
      { node: 'c', side: 2, fate: 'removed', gains: 0 },
    ],
  })
  expect(await a.data('cluster simulate-partition --sides c')).toMatchObject({ sides: [['c'], ['a', 'b']] })
  expect(await a.run(`cluster simulate-partition --sides 'a,b|c'`)).toMatch(/no links were cut\.$/)
  expect(await a.run(`cluster simulate-partition --sides 'a|a'`)).toMatch(/^argument-invalid/)
  expect(await a.run(`cluster simulate-partition --sides 'a,b,c'`)).toMatch(/^argument-invalid/)
  expect(await a.run(`cluster simulate-partition --sides 'a|d'`)).toMatch(/^node-unknown/)
  expect(cluster.node('a').cluster.facts.memberCount).toBe(3)
})

test('cluster commands fail with the same fault on a standalone node', async () => {
  await using harness = await openConsole()
  const lines = [
    'nodes',
    'cluster',
    'views',
    'homes',
    'mirrors',
    'drain b',
    'cluster rebalance',
    'cluster rollback',
    'cluster spread',
    'cluster upgrade',
    'cluster simulate-partition --sides a',
    'ls --node b',
    'spawn counter c --node b',
    'spawn counter c --anywhere',
    'spawn counter c --on-node-loss stop',
  ]
  for (const line of lines) expect((await harness.fail(line)).fault?.code, line).toBe('cluster-missing')
  expect(await harness.run('spawn counter clicks', 'ls --node local')).toMatch(/^PATH +DEFINITION/)
})

test("each cluster command returns one envelope with its table's fields", async () => {
  await using consoles = await openDesks(three)
  const { cluster } = consoles
  const a = consoles.desk('a')
  await a.run('spawn counter clicks --node b')
  cluster.kill('c')
  await cluster.until(() => a.node.cluster?.facts.memberCount === 2)
  const lines = [
    'nodes',
    'cluster',
    'cluster simulate-partition --sides a',
    'views',
    'homes',
    'mirrors',
    'drain b',
  ]
  for (const line of lines) {
    const [answer, ...more] = await a.answers(line)
    const command = commands.find(({ name }) => name === answer?.command)
    expect([answer?.status, more, line.startsWith(command?.name ?? '?')]).toEqual(['ok', [], true])
    const { table } = await viewOf(command!)
    if (table === undefined) continue
    const rows = table.rows(answer?.data as never) as readonly object[]
    expect(rows.length).toBeGreaterThan(0)
    for (const row of rows) for (const { field } of table.columns) expect(row, line).toHaveProperty(field)
  }
})
