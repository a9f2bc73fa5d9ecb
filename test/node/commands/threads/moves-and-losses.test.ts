// Commands during actor moves, thread loss and blocked threads.
import { expect, test } from 'vitest'
import { streamsOpenMax } from '../../../../node/commands/command-server.ts'
import { openConsole } from '../../console/fixtures/test-console.ts'
import type { TestConsole } from '../../console/fixtures/test-console.ts'
import type { Answer } from '../../../../node/commands/framework/format/envelope.ts'
import type { Outcome } from '../../../../node/console/shell/outcome.ts'

async function openSet(): Promise<TestConsole> {
  const harness = await openConsole({ threads: 2 })
  await harness.run('spawn counter clicks --place 1', 'tell clicks increment 5', 'spawn sleeper s --place 1')
  await harness.run('spawn family f 2 --place 1')
  return harness
}

/** Runs a command and injects an event at its start or once it is blocked. */
async function during(
  harness: TestConsole,
  line: string,
  happen: () => unknown,
  when: 'at once' | 'late' = 'at once',
): Promise<{ readonly outcome: Outcome; readonly answers: Answer[] }> {
  const from = harness.out.length
  const ended = harness.console.execute(`${line} --json`)
  if (when === 'late') await harness.node.settle()
  await happen()
  await harness.node.advance(5_000)
  const outcome = await ended
  return { outcome, answers: harness.out.slice(from).map((text) => JSON.parse(text) as Answer) }
}

const moving: readonly (readonly [line: string, data: object])[] = [
  ['info clicks', { path: 'clicks', thread: 2 }],
  ['state clicks', { state: { count: 5 } }],
  ['mailbox clicks', { path: 'clicks', waiting: 0 }],
  ['why clicks', { path: 'clicks', thread: 2, exit: null }],
  ['tell clicks increment', { path: 'clicks' }],
  ['ask clicks value', { reply: 5 }],
  ['tree clicks', { branches: [{ path: 'clicks', thread: 2 }] }],
  ['ls clicks', { total: 1 }],
  ['suspend clicks', { status: 'suspended', isNew: true }],
  ['resume clicks', { isNew: false }],
  ['kill clicks', { status: 'running', restarts: 1 }],
  ['restart clicks', { status: 'running', restarts: 1 }],
  ['stop clicks', { exit: { cause: 'stopped' } }],
]

test.each(moving)('"%s" finds an actor that is on its way to another thread', async (line, data) => {
  await using harness = await openSet()
  const clicks = harness.node.find('clicks')
  if (clicks === undefined) throw new Error('clicks lives')
  const moved = harness.node.move(clicks, { thread: 2 })
  const { answers } = await during(harness, line, () => undefined)
  await moved
  expect(answers[0]).toMatchObject({ status: 'ok', data })
})

test.each(moving)('"%s" finds an actor in the thread to which it has moved', async (line, data) => {
  await using harness = await openSet()
  await harness.run('move clicks 2')
  expect((await during(harness, line, () => undefined)).answers[0]).toMatchObject({ data })
})

test('a trace follows a move, and one after it sees the actor', async () => {
  await using harness = await openSet()
  const begun = harness.console.execute('trace clicks --for 3s --json')
  await harness.node.settle()
  await harness.run('move clicks 2', 'tell clicks increment')
  await harness.node.advance(3_000)
  expect((await begun).code).toBe(0)
  expect(harness.out.join()).toMatch(/"moved".*"handled"/)
  const { answers } = await during(harness, 'trace clicks --for 1s', async () => {
    await harness.node.settle()
    harness.node.find('clicks')?.tell('increment')
  })
  expect(answers.map(({ data, end }) => data ?? end)).toMatchObject([
    { kind: 'sent', path: 'clicks' },
    { kind: 'handled', path: 'clicks' },
    { records: 2, reason: 'complete' },
  ])
})

test('watch reports an exit after a move or thread loss', async () => {
  await using harness = await openSet()
  const watching = harness.console.execute('watch clicks --json')
  await harness.node.settle()
  await harness.node.move({ path: 'clicks' }, { thread: 2 })
  harness.node.killThread(1)
  await harness.node.advance(100)
  harness.node.find('clicks')?.stop()
  await harness.node.settle()
  expect((await watching).code).toBe(0)
  expect(JSON.parse(harness.out.at(-1) ?? '')).toMatchObject({ data: { exit: { cause: 'stopped' } } })
})

const lost: readonly (readonly [line: string, data: object])[] = [
  ['info clicks', { path: 'clicks', thread: 1 }],
  ['state clicks', { state: { count: 0 } }],
  ['mailbox clicks', { waiting: 0 }],
  ['why clicks', { path: 'clicks' }],
  ['ls clicks', { total: 1 }],
  ['tree clicks', { path: 'clicks' }],
]

test.each(lost)('"%s" is retried after a thread loss', async (line, data) => {
  await using harness = await openSet()
  const thread = harness.node.coordinator?.workerPool.inSlot(1)?.id ?? 0
  harness.node.threads.freeze(thread)
  const { answers } = await during(harness, line, () => harness.node.threads.kill(thread), 'late')
  expect(answers[0]).toMatchObject({ status: 'ok', data })
})

test.each([
  'tell clicks increment',
  'ask clicks value',
  'kill clicks',
  'stop clicks',
  'restart clicks',
  'suspend clicks',
])('"%s" is not retried after a thread loss and has an unknown outcome', async (line) => {
  await using harness = await openSet()
  const thread = harness.node.coordinator?.workerPool.inSlot(1)?.id ?? 0
  harness.node.threads.freeze(thread)
  const { outcome, answers } = await during(harness, line, () => harness.node.threads.kill(thread), 'late')
  expect(answers[0]?.error).toMatchObject({ code: 'thread-lost', outcome: 'unknown' })
  expect(outcome.code).toBe(1)
})

test('a pending request fails immediately when its thread is lost', async () => {
  await using harness = await openSet()
  const asking = harness.console.execute('ask s forever --timeout 1m')
  await harness.node.settle()
  harness.node.killThread(1)
  await harness.node.settle()
  expect((await asking).fault?.code).toBe('thread-lost')
})

test.each(['spread', 'rebalance'])('"%s" fails if a thread does not report its load', async (line) => {
  await using harness = await openConsole({ threads: 2 })
  await harness.run('spawn counter a --place 1', 'spawn counter b --place 2')
  const thread = harness.node.coordinator?.workerPool.inSlot(1)?.id ?? 0
  harness.node.threads.freeze(thread)
  const running = harness.console.execute(line)
  await harness.node.advance(10_000)
  harness.node.threads.thaw(thread)
  expect((await running).fault?.code).toBe('thread-lost')
})

test.each(['ls', 'tree', 'dead', 'audit', 'threads'])(
  '"%s" does not wait for a thread that is blocked',
  async (line) => {
    await using harness = await openConsole({ threads: 2 })
    await harness.run('spawn counter a --place 1', 'spawn counter b --place 2')
    harness.node.threads.freeze(harness.node.coordinator?.workerPool.inSlot(1)?.id ?? 0)
    const running = harness.console.execute(line)
    await harness.node.advance(3_000)
    await running
    // A thread that is blocked for longer than that is replaced.
    expect(harness.out.at(-1)).toMatch(
      /without thread 1: timed out|no response +threads 1|✔|silent|starting|lost|b /,
    )
  },
)

test('a partial result names the missing threads', async () => {
  await using harness = await openConsole({ threads: 2 })
  await harness.run('spawn counter a --place 1', 'spawn counter b --place 2')
  const thread = harness.node.coordinator?.workerPool.inSlot(1)?.id ?? 0
  harness.node.threads.freeze(thread)
  const running = harness.console.execute('ls --json')
  await harness.node.settle()
  harness.node.threads.kill(thread)
  await harness.node.advance(100)
  await running
  expect(JSON.parse(harness.out.at(-1) ?? '')).toMatchObject({
    data: { actors: [{ path: 'b' }], silent: [1] },
  })
})

test('tail goes on through the loss of a thread and follows its replacement', async () => {
  await using harness = await openSet()
  const tailing = harness.console.execute('tail --kind restarted --for 20s --json')
  await harness.node.settle()
  harness.node.killThread(1)
  await harness.node.advance(1_000)
  await harness.node.coordinator?.call(harness.node.coordinator.workerPool.inSlot(1)?.id ?? 0, 'ping', null)
  harness.node.find('clicks')?.tell('crash')
  await harness.node.advance(30_000)
  await tailing
  expect((JSON.parse(harness.out.at(-2) ?? '') as Answer).data).toMatchObject({
    kind: 'restarted',
    path: 'clicks',
    thread: 1,
  })
})

test('top goes on through the loss of a thread and shows its replacement', async () => {
  await using harness = await openSet()
  const looking = harness.console.execute('top --count 5 --json')
  await harness.node.advance(1_500)
  harness.node.killThread(1)
  await harness.node.advance(10_000)
  await looking
  const frames = harness.out.slice(-6, -1).map((text) => JSON.parse(text) as Answer)
  const actors = frames.map(({ data }) => (data as { actors: number }).actors)
  expect([actors[0], actors.at(-1)]).toEqual([5, 5])
})

test('a stream that is cancelled ends in the thread too', async () => {
  await using harness = await openSet()
  const tracing = harness.console.execute('trace clicks --for 10m')
  await harness.node.settle()
  const runtime = harness.node.residents.get(1)?.endpoint.runtime
  expect(runtime?.traces.count).toBe(1)
  harness.console.cancel()
  await harness.node.settle()
  expect((await tracing).code).toBe(130)
  expect(runtime?.traces.count).toBe(0)
})

test('the nearest path is looked for in all threads', async () => {
  await using harness = await openConsole({ threads: 2 })
  await harness.run('spawn family f 2 --place 2')
  expect((await harness.fail('info f/child-l')).fault?.hint).toMatch(/Did you mean "f\/child-1"\?/)
  expect((await harness.fail('tell ff hello')).fault?.hint).toMatch(/"f"/)
})

test('finished streams release their subscriptions in idle threads', async () => {
  await using harness = await openSet()
  for (let n = 0; n <= streamsOpenMax; n++) {
    const tailing = harness.console.execute('tail --kind suspended --count 1 --json')
    await harness.node.settle()
    await harness.run('suspend clicks', 'resume clicks')
    await harness.node.advance(50)
    expect((await tailing).code, `round ${n}`).toBe(0)
  }
})

test('top follows one actor to its new home', async () => {
  await using harness = await openSet()
  const looking = harness.console.execute('top clicks --count 3 --json')
  await harness.node.advance(1_500)
  await harness.node.move({ path: 'clicks' }, { thread: 2 })
  await harness.node.advance(5_000)
  expect((await looking).code).toBe(0)
  const rows = harness.out.flatMap((text) => (text.startsWith('{') ? [JSON.parse(text) as Answer] : []))
  expect(
    rows.flatMap(({ data }) => (data as { rows?: { thread: number }[] } | undefined)?.rows ?? []),
  ).toMatchObject([
    { path: 'clicks', thread: 1 },
    { path: 'clicks', thread: 2 },
    { path: 'clicks', thread: 2 },
    { path: 'clicks', thread: 2 },
  ])
})

test('a trace says that it has missed steps when a thread is lost, and goes on', async () => {
  await using harness = await openSet()
  const tracing = harness.console.execute('trace clicks')
  await harness.node.settle()
  harness.node.killThread(1)
  await harness.node.advance(1_000)
  harness.node.find('clicks')?.tell('increment')
  await harness.node.advance(10_000)
  expect(await tracing).toEqual({ code: 0 })
  expect(harness.out.join('\n')).toMatch(/missed +thread 1 was lost[^]*handled +clicks +tell increment/)
})

test('a dead letter is sent on to where its actor has moved', async () => {
  await using harness = await openSet()
  await harness.run('tell clicks crash', 'move clicks 2')
  for (const [which, sent] of [
    ['1.1', '1.1'],
    ['all', '2.1'],
  ] as const) {
    const { answers } = await during(harness, `dead --replay ${which}`, () => undefined)
    expect(answers[0]?.data).toMatchObject({ replayed: [sent] })
  }
  // Each of them crashed it again.
  expect((await during(harness, 'dead', () => undefined)).answers[0]?.data).toMatchObject({
    total: 3,
    letters: [{ id: '2.2', path: 'clicks' }],
  })
})

test('"threads" says which thread is silent, and lists the others at once', async () => {
  await using harness = await openSet()
  harness.node.threads.freeze(1)
  const { answers } = await during(harness, 'threads', () => harness.node.advance(600))
  expect(answers[0]?.data).toMatchObject({
    threads: [{ status: 'main' }, { slot: 1, status: 'silent', actors: null, roots: 3 }, { status: 'up' }],
  })
})
