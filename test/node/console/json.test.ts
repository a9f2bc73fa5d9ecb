// Every command's JSON output includes the data in its text output.
import { expect, test } from 'vitest'
import { defineCron, defineEntity, defineWorkflow } from '../../../index.ts'
import { item } from '../features/queries/item.ts'
import { consoleCommands as commands } from '../../../node/console/console-commands.ts'
import { openConsole } from './fixtures/test-console.ts'
import { giveUpkeep, ledgerFile, write } from './fixtures/ledger.ts'
import { depositOn, sums } from '../features/projections/journal-fixture.ts'
import { viewOf } from '../../../node/console/shell/renderer.ts'
import type { TestConsole } from './fixtures/test-console.ts'
import type { Answer } from '../../../node/commands/framework/format/envelope.ts'

/** One line for each command on a node where all have something to show, and what its data must hold. */
const lines: Readonly<Record<string, readonly [line: string, data: object]>> = {
  spawn: ['spawn counter new', { path: 'new', definition: 'counter' }],
  tell: ['tell clicks increment 3', { path: 'clicks', message: 'increment' }],
  ask: ['ask clicks value', { path: 'clicks', message: 'value', reply: 0 }],
  tree: ['tree', { node: 'local', path: null, left: 0 }],
  ls: ['ls', { total: 5 }],
  info: ['info clicks', { path: 'clicks', restart: 'transient' }],
  state: ['state clicks', { path: 'clicks', state: { count: 0 } }],
  mailbox: ['mailbox still', { path: 'still', waiting: 1 }],
  why: ['why clicks', { path: 'clicks', exit: null }],
  watch: ['watch clicks', { path: 'clicks', exit: { cause: 'killed' } }],
  tail: ['tail --since 1m --count 1', { kind: 'spawned' }],
  trace: ['trace clicks --count 1', { kind: 'sent', path: 'clicks' }],
  top: ['top --once', { node: 'local', sort: 'mailbox' }],
  'cluster finalize': ['cluster finalize', { isAlone: true, formatLevel: 11 }],
  dead: ['dead', { total: 1, kept: 1 }],
  audit: ['audit', { isBalanced: true }],
  events: ['events --actor bank/* --count 1', { actor: 'bank/ada', event: 'deposited', payload: 5 }],
  projections: ['projections totals', { state: { sum: 5 } }],
  'journal ls': ['journal ls', { after: null }],
  'journal show': ['journal show bank/ada', { seq: 1, says: [{ what: 'event', payload: 5 }] }],
  'journal verify': ['journal verify', { isWhole: true }],
  'journal export': ['journal export out', { file: 'out', records: 2 }],
  'journal import': ['journal import in', { file: 'in', present: 2 }],
  'journal compact': ['journal compact', { bytesBefore: 9, bytesAfter: 5 }],
  erase: ['erase purse/eve', { path: 'purse/eve', isComplete: true }],
  replay: ['replay purse/eve', { seq: 1, event: 'paid', state: { balance: 5 } }],
  stop: ['stop clicks', { path: 'clicks', exit: { cause: 'stopped' } }],
  kill: ['kill clicks', { path: 'clicks', status: 'running' }],
  restart: ['restart clicks', { path: 'clicks', status: 'running' }],
  suspend: ['suspend clicks', { path: 'clicks', status: 'suspended', isNew: true }],
  resume: ['resume still', { path: 'still', isNew: true }],
  threads: ['threads', { replaced: 0 }],
  move: ['move clicks 2', { path: 'clicks', to: 2, hasMoved: true, whyNot: null }],
  spread: ['spread --over 500ms', { goal: 'spread', overMs: 500 }],
  rebalance: ['rebalance --dry-run --over 500ms', { goal: 'rebalance' }],
  definitions: ['definitions counter', {}],
  entities: ['entities', { resident: 0, waiting: 0 }],
  query: ['query item', { rows: [], isComplete: true }],
  'workflow ls': ['workflow ls', { lines: [{ path: 'order/a' }] }],
  'workflow counts': ['workflow counts', { types: [{ type: 'order', running: 1 }] }],
  'workflow show': ['workflow show order/a', { status: 'running' }],
  'workflow retry': ['workflow retry order/a --dry-run', { matched: 1 }],
  'workflow pause': ['workflow pause order/a', { status: 'paused' }],
  'workflow resume': ['workflow resume order/a --dry-run', { matched: 1 }],
  'workflow cancel': ['workflow cancel order/a', { matched: 1 }],
  'workflow signal': ['workflow signal order/a --name review', { matched: 1 }],
  'workflow delete': ['workflow delete --type order', { matched: 0 }],
  'dead discard': ['dead discard clicks', { count: 0 }],
  'stuck ls': ['stuck ls', { total: 0 }],
  'stuck retry': ['stuck retry', { count: 0 }],
  'stuck discard': ['stuck discard clicks', { count: 0 }],
  export: ['export report', { key: 'a' }],
  sql: ['sql', { columns: ['table', 'columns'] }],
  import: ['import note items --dry-run', { entities: 1, isDryRun: true }],
  migrate: ['migrate report', { entities: 1, converted: 0 }],
  'schedule ls': ['schedule ls', { lines: [{ path: 'report/a' }] }],
  'schedule run': ['schedule run report/a', {}],
  'schedule pause': ['schedule pause report/a', {}],
  'schedule resume': ['schedule resume report/a', {}],
  load: [
    `load ${new URL('../../../scenarios/stories/hello/greeter.ts', import.meta.url).pathname}`,
    { definitions: ['greeter'] },
  ],
  run: ['run script', { file: 'script', lines: 1 }],
  help: ['help', { isOne: false }],
  exit: ['exit', {}],
}

/** Commands that need a cluster; covered by the cluster and mirror tests. */
const clustered: readonly string[] = [
  'nodes',
  'cluster',
  'cluster simulate-partition',
  'views',
  'homes',
  'mirrors',
  'routes',
  'reroute',
  'filter',
  'filter block',
  'filter unblock',
  'drain',
  'accept-loss',
  'cluster rebalance',
  'cluster rollback',
  'cluster shrink',
  'cluster spread',
  'cluster upgrade',
]
/** Commands that need an app with tenants; covered by test/node/apps/tenants. */
const ofTenants: readonly string[] = ['tenant erase', 'tenant export']
const alone = commands.filter(({ name }) => !clustered.includes(name) && !ofTenants.includes(name))

/** Commands that need worker threads. */
const threaded: readonly string[] = ['threads', 'move', 'spread', 'rebalance']
/** Tables that have a row only where threads are really busy. */
const mayBeEmpty: readonly string[] = ['spread', 'rebalance']

async function openBusyHarness(command: string): Promise<TestConsole> {
  const harness = await openConsole({ threads: threaded.includes(command) ? 2 : 0 })
  await harness.run('spawn counter clicks', 'tell clicks crash', 'spawn family f 2')
  await harness.run('spawn keeper still', 'suspend still', `tell still keep {a: 1}`)
  harness.disk.files.set('script', 'suspend clicks')
  await harness.node.definitions.load(ledgerFile)
  await depositOn(harness.node, 'bank/ada', 5)
  harness.node.entities(harness.node.definitions.get('counter'))
  if (command === 'import') {
    const file = await harness.durableDisk.open('items', 'create')
    await file.write(Buffer.from('{"key":"a","state":{}}'), 0)
  }
  if (command === 'import' || command === 'sql')
    harness.node.entities(defineEntity('note', { state: () => ({}), on: {} }))
  if (command === 'query') harness.node.entities(item)
  if (command.startsWith('workflow')) {
    const order = defineWorkflow('order', (flow) => flow.waitFor('review'))
    await harness.node.entity(order, 'a').ask('start')
  }
  if (/^(schedule |export$|migrate$)/.test(command))
    await harness.node
      .entity(defineCron('report', { run() {} }), 'a')
      .ask('schedule', { pattern: '0 6 * * *' })
  await write(harness.node, 'purse/eve', [{ events: [['paid', 5, 1]] }])
  await harness.run('journal export in')
  harness.out.length = 0
  giveUpkeep(harness.node)
  await harness.node.project({ name: 'totals', ...sums })
  return harness
}

/** Runs a line of the table above to its end. */
async function answersOf(harness: TestConsole, line: string): Promise<Answer[]> {
  const from = harness.out.length
  const { ended } = await harness.begin(`${line} --json`)
  harness.node.find('clicks')?.tell('increment')
  await harness.node.advance(1_000)
  if (line.startsWith('watch')) {
    const cell = harness.node.runtime.cellAt('clicks')
    if (cell !== undefined) harness.node.operator.killForGood(cell)
    await harness.node.settle()
  }
  await ended
  return harness.out
    .slice(from)
    .flatMap((text) => text.split('\n'))
    .map((text) => JSON.parse(text) as Answer)
}

test('there is a line for each command', () => {
  expect([...Object.keys(lines), ...clustered, ...ofTenants].toSorted()).toEqual(
    commands.map(({ name }) => name).toSorted(),
  )
})

test.each(alone.map((command) => [command.name, command] as const))(
  '%s answers in envelopes that hold what its table shows',
  async (name, command) => {
    await using harness = await openBusyHarness(name)
    const [line, expected] = lines[name] ?? ['', {}]
    const answers = (await answersOf(harness, line)).filter((answer) => answer.command === name)
    for (const answer of answers) {
      expect(answer).toMatchObject({
        schema: 'troupe.console/v1',
        command: name,
        status: 'ok',
        at: expect.stringMatching(/^2026-01-01T00:00:0\d\.\d{3}Z$/),
      })
    }
    const [first] = answers
    expect(first?.data).toMatchObject(expected)
    if (command.answers === 'stream')
      expect(answers.at(-1)).toMatchObject({ end: { records: answers.length - 1, reason: 'complete' } })
    else expect(answers).toHaveLength(1)
    const { table } = await viewOf(command)
    if (table === undefined) return
    const rows = table.rows(first?.data as never) as readonly object[]
    if (!mayBeEmpty.includes(name)) expect(rows.length).toBeGreaterThan(0)
    for (const row of rows) {
      for (const { field } of table.columns) expect(row).toHaveProperty(field)
    }
  },
)

test('JSON mode wraps results and faults in envelopes', async () => {
  await using harness = await openConsole({ isJson: true })
  await harness.run('spawn counter clicks', 'tell clicks incremant', 'frobnicate', 'ask clicks value')
  expect(harness.notices).toEqual([])
  const answers = harness.out.map((text) => JSON.parse(text) as Answer)
  expect(answers.map(({ command, status, data, error }) => [command, status, data ?? error?.code])).toEqual([
    ['spawn', 'ok', { path: 'clicks', definition: 'counter' }],
    ['tell', 'error', 'message-unknown'],
    ['frobnicate', 'error', 'command-unknown'],
    ['ask', 'ok', expect.objectContaining({ reply: 0 })],
  ])
  expect(answers[1]?.error).toMatchObject({
    hint: expect.stringContaining('increment'),
    message: expect.any(String),
  })
})

test('--json applies to parse errors', async () => {
  await using harness = await openConsole()
  expect((await harness.answers('ls --limt 3'))[0]).toMatchObject({
    status: 'error',
    error: { code: 'option-unknown' },
  })
  expect((await harness.answers('info nobody'))[0]).toMatchObject({
    command: 'info',
    error: { code: 'actor-unknown' },
  })
})

test('a stream that is cancelled ends with a record that says so', async () => {
  await using harness = await openConsole()
  const { ended } = await harness.begin('tail --json')
  harness.console.cancel()
  expect(await ended).toEqual({ code: 130 })
  expect(JSON.parse(harness.out.at(-1) ?? '')).toMatchObject({
    command: 'tail',
    end: { reason: 'cancelled' },
  })
})

test('every envelope is a single line', async () => {
  await using harness = await openConsole()
  await harness.run('spawn keeper box', String.raw`tell box keep 'a\nb\u2028c'`, 'ask box kept --json')
  expect(harness.out.at(-1)?.split('\n')).toHaveLength(1)
  expect(JSON.parse(harness.out.at(-1) ?? '')).toMatchObject({ data: { reply: 'a\nb\u2028c' } })
})
