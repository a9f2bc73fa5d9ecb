// Journal commands on a running node.
import { expect, test } from 'vitest'
import { openConsole } from './fixtures/test-console.ts'
import { giveUpkeep, ledgerFile, write } from './fixtures/ledger.ts'
import type { TestConsole } from './fixtures/test-console.ts'

async function openLedger(options: Parameters<typeof openConsole>[0] = {}): Promise<TestConsole> {
  const harness = await openConsole(options)
  await harness.node.definitions.load(ledgerFile)
  await write(harness.node, 'bank/ada', [
    { events: [['paid', 5, 1]], of: { tags: ['money', 'eur'] } },
    {
      events: [
        ['paid', 2, 1],
        ['renamed', 'Ada', 1],
      ],
    },
    { state: { version: 1, data: { owner: 'Ada', balance: 7 } }, of: { kind: 'snapshot' } },
    { events: [['paid', -1, 1]], of: { wakeMs: Date.parse('2026-01-02T00:00:00Z') } },
  ])
  await write(harness.node, 'bank/bob', [
    {
      timers: [
        { key: 'k', name: 'tick', payload: 1, dueMs: 1_767_225_600_000, periodMs: 1_000, catchUp: 'once' },
        { key: 'old' },
      ],
      sender: 's1',
      sent: [{ to: 'bank/ada', number: 1, name: 'pay', payload: new Map([['eur', 1]]) }],
      arrived: [['bank/eve', 3]],
      handled: [['bank/eve', 's2', 4]],
      replies: [['key', 'ok'], ['quiet']],
      of: { wakeMs: 0 },
    },
  ])
  await write(harness.node, 'shop', [{ events: [['opened', undefined, 2]] }, { of: { kind: 'end' } }])
  return harness
}

test('journal ls has a line for each actor with its numbers, its snapshot, its wake and its end', async () => {
  await using harness = await openLedger()
  expect(
    (await harness.run('journal ls'))
      .split('\n')
      .map((line) => line.split(/\s+/).filter((word) => word !== '')),
  ).toEqual([
    ['PATH', 'FIRST', 'LAST', 'EPOCH', 'AT', 'SNAPSHOT', 'WAKE', 'ENDED'],
    ['bank/ada', '1', '3', '1', '2026-01-01T00:00:00.000Z', '2', '2026-01-02T00:00:00.000Z'],
    ['bank/bob', '1', '1', '1', '2026-01-01T00:00:00.000Z', 'now'],
    ['shop', '2', '2', '1', '2026-01-01T00:00:00.000Z', 'yes'],
  ])
})

test('journal ls filters by pattern and paginates', async () => {
  await using harness = await openLedger()
  const paths = async (line: string): Promise<unknown> => {
    const [answer] = await harness.answers(line)
    const { actors, after } = answer?.data as { actors: { path: string }[]; after: string | null }
    return [actors.map(({ path }) => path), after]
  }
  expect(await paths(`journal ls 'bank/*'`)).toEqual([['bank/ada', 'bank/bob'], null])
  expect(await paths(`journal ls '**'`)).toEqual([['bank/ada', 'bank/bob', 'shop'], null])
  expect(await paths(`journal ls 'b*/bob'`)).toEqual([['bank/bob'], null])
  expect(await paths('journal ls shop')).toEqual([['shop'], null])
  expect(await paths(`journal ls 'nobody/*'`)).toEqual([[], null])
  expect(await paths('journal ls --limit 1')).toEqual([['bank/ada'], 'bank/ada'])
  expect(await paths('journal ls --limit 1 --after bank/ada')).toEqual([['bank/bob'], 'bank/bob'])
  expect(await paths(`journal ls 'bank/*' --after bank/ada --limit 5`)).toEqual([['bank/bob'], null])
  expect(await harness.run('journal ls --limit 1')).toContain('continue with --after bank/ada')
})

test('journal show decodes each record', async () => {
  await using harness = await openLedger()
  await harness.run('journal show bank/ada')
  expect(harness.out.splice(0).join('\n').split('\n')).toEqual([
    '1  2026-01-01T00:00:00.000Z  commit  epoch 1  [money, eur]',
    '  event     paid  5',
    '2  2026-01-01T00:00:00.000Z  commit  epoch 1',
    '  event     paid  2',
    `  event     renamed  'Ada'`,
    '2  2026-01-01T00:00:00.000Z  snapshot  epoch 1',
    `  state     { owner: 'Ada', balance: 7 }  version 1`,
    '3  2026-01-01T00:00:00.000Z  commit  epoch 1',
    '  event     paid  -1',
  ])
  await harness.run('journal show bank/bob')
  expect(harness.out.splice(0).join('\n').split('\n').slice(1)).toEqual([
    '  timer     k → tick  1 at 2026-01-01T00:00:00.000Z and every 1s, once',
    '  timer-ended  old',
    '  sender    s1',
    `  letter    1 → bank/ada: pay  Map('eur' => 1)`,
    '  arrived   at bank/eve up to 3',
    '  handled   from bank/eve up to 4, signed s2',
    `  reply     key  'ok'`,
    '  reply     quiet',
  ])
  expect(await harness.run('journal show shop')).toBe('2  2026-01-01T00:00:00.000Z  end  epoch 1')
})

test('journal show honours its range and reports an empty one', async () => {
  await using harness = await openLedger()
  const numbers = async (line: string): Promise<unknown> =>
    (await harness.answers(line)).map(
      ({ data, end }) => (data as { seq: number } | undefined)?.seq ?? end?.records,
    )
  expect(await numbers('journal show bank/ada --from 2')).toEqual([2, 2, 3, 3])
  expect(await numbers('journal show bank/ada --to 1')).toEqual([1, 1])
  expect(await numbers('journal show bank/ada --from 2 --limit 1')).toEqual([2, 1])
  for (const line of ['journal show nobody', 'journal show bank/ada --from 4'])
    expect(await harness.fail(line)).toMatchObject({ code: 1, fault: { code: 'record-unknown' } })
})

test('journal verify passes an intact journal and fails on an unreadable record', async () => {
  await using harness = await openLedger()
  expect((await harness.run('journal verify')).split('\n')).toEqual([
    '✔ the journal is intact',
    'actors   3',
    'records  6',
  ])
  await write(harness.node, 'bank/eve', [{ of: { body: Uint8Array.of(1, 2, 3) } }])
  const from = harness.out.length
  expect(await harness.fail('journal verify')).toMatchObject({ code: 1 })
  expect(harness.out.slice(from).join('\n')).toMatch(
    /^✖ 1 place is damaged\n[\s\S]*\n {2}actor {2}record 1 of "bank\/eve" cannot be decoded: /,
  )
  expect(await harness.run('journal show bank/eve')).toMatch(/\n {2}unreadable {2}Cannot decode/)
})

test('rejects maintenance of an in-memory journal, and all commands without a journal', async () => {
  await using harness = await openLedger()
  expect(await harness.fail('journal compact')).toMatchObject({ code: 1, fault: { code: 'upkeep-missing' } })
  Object.assign(harness.node.runtime.host, { durability: undefined })
  for (const line of [
    'journal ls',
    'journal verify',
    'journal show x',
    'journal export f',
    'replay x',
    'state x --at 1',
  ])
    expect(await harness.fail(line)).toMatchObject({ code: 1, fault: { code: 'journal-missing' } })
})

test('state --at rebuilds historical state without affecting the actor', async () => {
  await using harness = await openLedger()
  const at = (seq: number): Promise<string> => harness.run(`state bank/ada --at ${seq} --definition purse`)
  expect(await at(1)).toBe(`{ owner: 'nobody', balance: 5 }`)
  expect(await at(2)).toBe(`{ owner: 'Ada', balance: 7 }`)
  expect(await at(3)).toBe(`{ owner: 'Ada', balance: 6 }`)
  expect(await harness.run('state bank/ada --at 3 --definition purse --path balance')).toBe('6')
  expect(await harness.fail('state bank/ada --at 4 --definition purse')).toMatchObject({
    fault: { code: 'record-unknown' },
  })
  expect(await harness.fail('state bank/ada --at 1')).toMatchObject({ fault: { code: 'argument-missing' } })
  expect(await harness.fail('state bank/ada --at 1 --definition nothing')).toMatchObject({
    fault: { code: 'definition-unknown' },
  })
  await harness.run(`spawn purse bank/eve 'Eve'`, 'tell bank/eve pay 1', 'tell bank/eve pay 2')
  expect(await harness.run('state bank/eve --at 1')).toBe(`{ owner: 'Eve', balance: 1 }`)
  expect(await harness.run('state bank/eve')).toBe(`{ owner: 'Eve', balance: 3 }`)
  expect((await harness.answers('state bank/eve --at 2'))[0]?.data).toEqual({
    path: 'bank/eve',
    version: 1,
    seq: 2,
    state: { owner: 'Eve', balance: 3 },
  })
})

test("rebuilds a passivated entity's state from its path and key", async () => {
  await using harness = await openLedger()
  await write(harness.node, 'purse/zoe', [{ events: [['paid', 1, 1]] }])
  expect(await harness.run('state purse/zoe --at 1')).toBe(`{ owner: 'zoe', balance: 1 }`)
})

test('replay goes through the events one by one, with the state after each', async () => {
  await using harness = await openLedger()
  await harness.run('replay bank/ada --definition purse')
  expect(harness.out.splice(0).join('\n').split('\n')).toEqual([
    '1  2026-01-01T00:00:00.000Z  paid  5',
    `  → { owner: 'nobody', balance: 5 }`,
    '2  2026-01-01T00:00:00.000Z  paid  2',
    `  → { owner: 'nobody', balance: 7 }`,
    `2  2026-01-01T00:00:00.000Z  renamed  'Ada'`,
    `  → { owner: 'Ada', balance: 7 }`,
    '3  2026-01-01T00:00:00.000Z  paid  -1',
    `  → { owner: 'Ada', balance: 6 }`,
  ])
  await harness.run('replay bank/ada --definition purse --from 3')
  expect(harness.out.splice(0)).toEqual([expect.stringContaining('balance: 6')])
  await harness.run('replay bank/ada --definition purse --to 1')
  expect(harness.out.splice(0)).toEqual([expect.stringContaining('balance: 5')])
  expect(await harness.fail('replay bank/ada --definition purse --from 4')).toMatchObject({
    fault: { code: 'record-unknown' },
  })
})

test('starts from the snapshot when earlier records were dropped', async () => {
  await using harness = await openLedger()
  await write(harness.node, 'bank/old', [
    { events: [['paid', 1, 1]] },
    { events: [['paid', 2, 1]] },
    { state: { version: 1, data: { owner: 'old', balance: 3 } }, of: { kind: 'snapshot', keepFrom: 3 } },
    { events: [['paid', 4, 1]] },
  ])
  expect(await harness.run('state bank/old --at 3 --definition purse')).toBe(`{ owner: 'old', balance: 7 }`)
  expect(await harness.fail('state bank/old --at 1 --definition purse')).toMatchObject({
    fault: { code: 'record-unknown' },
  })
  await harness.run('replay bank/old --definition purse')
  expect(harness.out.splice(-2)).toEqual([
    expect.stringContaining('(state)'),
    expect.stringContaining('balance: 7'),
  ])
})

test('replay fails on an event unknown to the current code', async () => {
  await using harness = await openLedger()
  await write(harness.node, 'bank/eve', [{ events: [['paid', 1, 1]] }, { events: [['burnt', 1, 1]] }])
  const outcome = await harness.fail('replay bank/eve --definition purse')
  expect(outcome).toMatchObject({ code: 1, fault: { code: 'event-unknown' } })
  expect(harness.out.at(-1)).toContain('balance: 1')
})

test('journal verify prints findings with their locations', async () => {
  await using harness = await openLedger()
  const maintenance = giveUpkeep(harness.node)
  maintenance.findings.push(
    { kind: 'tail-cut', isDamage: false, file: '3.log', bytes: 12, text: '12 bytes were torn' },
    {
      kind: 'hole',
      isDamage: true,
      file: '2.log',
      offset: 64,
      bytes: 9,
      positions: [4, 6],
      text: 'not what was written',
    },
  )
  expect(await harness.fail('journal verify')).toMatchObject({ code: 1 })
  expect(harness.out.at(-1)?.split('\n')).toEqual([
    '✖ 1 place is damaged',
    'actors   3',
    'records  6',
    'bytes    9 bytes in 2 segments',
    '  tail-cut  3.log, 12 bytes: 12 bytes were torn',
    '  hole  2.log at 64, 9 bytes, positions 4 to 5: not what was written',
  ])
})

test('journal compact reports the reclaimed space', async () => {
  await using harness = await openLedger()
  giveUpkeep(harness.node)
  expect(await harness.run('journal compact')).toBe('✔ 9 bytes → 5 bytes, 2 → 1 segment, 3 records dropped')
})

test('shows progress as a bar on a terminal, as lines on a pipe, and not in JSON', async () => {
  const told = async (options: Parameters<typeof openConsole>[0], line: string): Promise<TestConsole> => {
    await using harness = await openLedger(options)
    const maintenance = giveUpkeep(harness.node)
    maintenance.isHeld = true
    const running = await harness.begin(line)
    maintenance.progress?.(25, 100)
    await harness.node.advance(5_500)
    maintenance.letGo()
    expect(await running.ended).toEqual({ code: 0 })
    return harness
  }
  const terminal = await told({ isTerminal: true }, 'journal compact')
  expect(terminal.redrawn.at(-2)).toMatch(/^█{7}░{23} {3}25 %, 25 bytes of 100 bytes/)
  expect(terminal.redrawn.at(-1)).toBe('')
  expect(terminal.notices).toEqual([])
  const pipe = await told({}, 'journal compact')
  expect(pipe.notices).toEqual(['journal compact   25 %, 25 bytes of 100 bytes, 5 bytes/s, 15s left'])
  const json = await told({ isTerminal: true }, 'journal compact --json')
  expect([...json.redrawn, ...json.notices]).toEqual([])
})

test('a command group has help and requires a subcommand', async () => {
  await using harness = await openConsole()
  for (const line of ['help journal', 'journal --help'])
    expect(await harness.run(line)).toMatch(/^ {2}journal ls {7}List the actors[\s\S]*journal compact/)
  expect(await harness.run('help journal ls')).toBe(await harness.run('journal ls --help'))
  expect(await harness.fail('journal')).toMatchObject({
    code: 2,
    fault: { code: 'command-unknown', hint: expect.stringContaining('journal ls, journal show') },
  })
  expect(await harness.fail('journal shwo x')).toMatchObject({
    code: 2,
    fault: { hint: expect.stringContaining('Did you mean "journal show"?') },
  })
})

test('does not show the initial state for the record with which a copy begins', async () => {
  await using harness = await openLedger()
  await write(harness.node, 'bank/copy', [
    { of: { kind: 'end', atMs: 5 } },
    { state: { version: 1, data: { owner: 'copy', balance: 130 } }, of: { kind: 'whole', atMs: 5 } },
  ])
  expect(await harness.fail('state bank/copy --at 1 --definition purse')).toMatchObject({
    fault: { code: 'record-unknown' },
  })
  const replayed = await harness.run('replay bank/copy --definition purse')
  expect(replayed.match(/balance: \d+/g)).toEqual(['balance: 130'])
})
