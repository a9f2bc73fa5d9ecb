// Commands with real worker threads.
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { eventually } from '../../../support/readiness.ts'
import { openThreadedConsole } from './threaded-console.ts'

function fileBeside(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url))
}

test('single-actor commands work before and after a move', async () => {
  await using harness = await openThreadedConsole()
  expect(await harness.data('spawn counter clicks --place 1')).toEqual({
    path: 'clicks',
    definition: 'counter',
    thread: 1,
  })
  const { path } = { path: 'clicks' }
  for (const thread of [1, 2]) {
    if (thread === 2)
      expect(await harness.data('move clicks 2')).toMatchObject({ from: 1, to: 2, hasMoved: true })
    await harness.run('tell clicks increment 3')
    expect(await harness.data('ask clicks value')).toMatchObject({ path, reply: thread * 3 })
    expect(await harness.data('info clicks')).toMatchObject({ path, thread })
    expect(await harness.data('state clicks')).toMatchObject({ state: { count: thread * 3 } })
    expect(await harness.data('suspend clicks')).toMatchObject({ status: 'suspended', isNew: true })
    await harness.run('tell clicks increment 0')
    expect(await harness.data('mailbox clicks')).toMatchObject({
      waiting: 1,
      messages: [{ message: 'increment' }],
    })
    expect(await harness.data('resume clicks')).toMatchObject({ isNew: true })
    expect(await harness.data('why clicks')).toMatchObject({ path, thread, fault: null })
    expect(await harness.data('ls clicks')).toMatchObject({ actors: [{ path, thread }], total: 1 })
    expect(await harness.data('tree clicks')).toMatchObject({ path, branches: [{ path, thread }] })
    expect(await harness.data('top clicks --once --every 100ms')).toMatchObject({ rows: [{ path, thread }] })
    expect(await harness.data('watch clicks --for 5ms')).toMatchObject({ code: 'watch-expired' })
    const tracing = harness.run('trace clicks --count 1 --for 1m')
    await harness.node.coordinator?.call(thread, 'ping', null)
    harness.node.find('clicks')?.tell('increment', 0)
    expect((await tracing).at(-1)?.end).toEqual({ records: 1, reason: 'complete' })
  }
  expect(await harness.data('kill clicks')).toMatchObject({ status: 'running', restarts: 1 })
  expect(await harness.data('restart clicks')).toMatchObject({ status: 'running', restarts: 2 })
  expect(await harness.data('stop clicks')).toMatchObject({ exit: { cause: 'stopped' } })
  expect(await harness.data('info clicks')).toMatchObject({ code: 'actor-unknown' })
})

test('list commands cover all threads and the counters reconcile', async () => {
  await using harness = await openThreadedConsole()
  for (const [name, place] of [
    ['a', 'main'],
    ['b', '1'],
    ['c', '2'],
  ])
    // prettier-ignore
    await harness.run(`spawn counter ${name} --place ${place}`, `tell ${name} crash`, `ask ${name} value`)
  expect(await harness.data('ls')).toMatchObject({
    total: 3,
    actors: [{ path: 'a' }, { path: 'b' }, { path: 'c' }],
  })
  expect(await harness.data('tree')).toMatchObject({
    total: 3,
    branches: [{ thread: 0 }, { thread: 1 }, { thread: 2 }],
  })
  expect(await harness.data('dead')).toMatchObject({
    total: 3,
    letters: expect.arrayContaining([
      expect.objectContaining({ id: '1.1' }),
      expect.objectContaining({ id: '2.1' }),
    ]),
  })
  expect(await harness.data('dead --replay all')).toMatchObject({ replayed: [1, '1.1', '2.1'] })
  expect(await harness.data('top --once --every 100ms --sort restarts')).toMatchObject({
    actors: 3,
    restarts: 6,
  })
  const events = await harness.run('tail --kind failed --since 1m --count 6')
  expect(events.map(({ data }) => (data as { thread?: number } | undefined)?.thread)).toEqual(
    expect.arrayContaining([0, 1, 2]),
  )
  expect(await harness.data('audit')).toMatchObject({ isBalanced: true, onTheWay: 0, threads: 3, handled: 3 })
  expect(await harness.node.auditAll()).toMatchObject({ isBalanced: true, lostThreads: 0, silent: [] })
  expect(await harness.data('threads')).toMatchObject({
    threads: [
      { slot: 0, status: 'main', roots: 1, actors: 1 },
      { slot: 1, id: 1, status: 'up', roots: 1, actors: 1 },
      { slot: 2, id: 2, status: 'up', roots: 1, actors: 1 },
    ],
  })
})

test('killing a thread fails its command, and the next one finds the respawned actor', async () => {
  await using harness = await openThreadedConsole()
  await harness.run('spawn sleeper s --place 1')
  // Loads the commands in that thread, so that the ask is running when the thread is killed.
  await harness.run('ask s wake')
  const asking = harness.run('ask s forever --timeout 1m')
  await eventually(async () => expect(await harness.data('info s')).toMatchObject({ message: 'forever' }))
  await harness.node.coordinator?.workerPool.inSlot(1)?.thread.terminate()
  expect((await asking).at(-1)?.error).toMatchObject({ code: 'thread-lost', outcome: 'unknown' })
  expect(await harness.data('ask s wake')).toMatchObject({ reply: 'awake' })
  expect(await harness.data('info s')).toMatchObject({ thread: 1 })
  expect(await harness.data('threads')).toMatchObject({
    replaced: 1,
    threads: { 1: { slot: 1, replaced: 1 } },
  })
  expect(await harness.data('audit')).toMatchObject({ isBalanced: true, lostThreads: 1 })
})

test('a module is loaded in every thread, and not at all where one of them cannot', async () => {
  await using harness = await openThreadedConsole()
  expect(await harness.data(`load ${fileBeside('stubborn.ts')}`)).toMatchObject({
    code: 'file-unloadable',
    message: expect.stringMatching(/not in this thread.*, in (?:the spare thread|thread \d)$/),
  })
  expect(await harness.data('spawn stubborn s')).toMatchObject({ code: 'definition-unknown' })
  expect(await harness.data(`load ${fileBeside('late.ts')}`)).toMatchObject({ definitions: ['late'] })
  expect(await harness.data('spawn late l --place 2')).toMatchObject({ thread: 2 })
  expect(await harness.data('ask l hello')).toMatchObject({ reply: 'here' })
  await harness.node.coordinator?.workerPool.inSlot(2)?.thread.terminate()
  expect(await harness.data('ask l hello')).toMatchObject({ reply: 'here' })
})

test('a dry run shows what would move and what prevents it', async () => {
  await using harness = await openThreadedConsole()
  await harness.run('spawn counter c --place 1', 'suspend c', 'tell c increment 1', 'tell c increment 2')
  const plan = { path: 'c', from: 1, to: 2, actors: 1, messages: 2, whyNot: null }
  expect(await harness.data('move c 2 --dry-run')).toMatchObject({ ...plan, hasMoved: false, pausedMs: null })
  expect(await harness.data('info c')).toMatchObject({ thread: 1 })
  expect(await harness.data('move c 2')).toMatchObject({
    ...plan,
    hasMoved: true,
    pausedMs: expect.any(Number),
  })
  expect(await harness.data('move c 2')).toMatchObject({ from: 2, to: 2, hasMoved: false })
  // The state of a keeper has a getter that throws: that is no data.
  await harness.run('spawn family f 1 --place 1')
  const code = 'state-unmovable'
  expect(await harness.data('move f 2 --dry-run')).toMatchObject({
    actors: 2,
    whyNot: { code },
    hasMoved: false,
  })
  expect(await harness.data('move f 2')).toMatchObject({ code })
  expect(await harness.data('info f')).toMatchObject({ thread: 1 })
})

test('rejects invalid placements and moves with alternatives', async () => {
  await using harness = await openThreadedConsole()
  await harness.run('spawn family f 1 --place 1')
  for (const [line, code] of [
    ['spawn counter c --place 9', 'thread-unknown'],
    ['spawn counter c --place nowhere', 'argument-invalid'],
    ['spawn counter f/c --place 2', 'place-split'],
    ['move f 9', 'thread-unknown'],
    ['move f/child-1 2', 'move-refused'],
    ['move nobody 2', 'actor-unknown'],
    ['move f x', 'cluster-missing'],
  ] as const)
    expect(await harness.data(line), line).toMatchObject({ code })
})
