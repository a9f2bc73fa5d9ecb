// Work that has met a bug takes effect once when the fixed release starts on the same journal.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow, startNode, workflowResult } from 'troupe'
import { startTestNode } from 'troupe/testing'

const bug = () => (null as any).field
const list: any = defineEntity('list', {
  state: () => ({ items: [] as unknown[] }),
  on: { add: ({ state }, item) => state.items.push(item), count: ({ state }) => state.items.length },
})
const temporary = () => mkdtempDisposableSync(join(tmpdir(), 'troupe-mended-'))
const start = (journal, ...entities): Promise<any> =>
  startNode({ journal, threads: 0, log: false, apps: [defineApp({ name: 'lists', entities })] })
const add = (ref) => ref.ask('add', 1)
const once = { retry: { attemptsMax: 1 } }

test.for<[string, (flow, isFixed: boolean) => Promise<unknown>]>([
  ['a misspelt message', (flow, isFixed) => flow.ask(list, 'a', isFixed ? 'add' : 'ad')],
  ['an undefined key', (flow, isFixed) => flow.ask(list, isFixed ? 'a' : undefined, 'add')],
  [
    'a delay of NaN',
    (flow, isFixed) => flow.sleep('nap', isFixed ? 0 : NaN).then(() => flow.ask(list, 'a', 'add')),
  ],
  ['a URIError', (flow, isFixed) => flow.ask(list, decodeURIComponent(isFixed ? 'a' : '%'), 'add')],
  [
    'a fix that adds a transaction to a step',
    (flow, isFixed) =>
      flow.step(
        'both',
        async ({ transact }) => {
          if (isFixed) await transact([[list, 'b']], add)
          await transact([[list, 'a']], add)
          if (!isFixed) bug()
        },
        once,
      ),
  ],
])('a run continues after %s', async ([, body]) => {
  using folder = temporary()
  const [broken, fixed] = [false, true].map((isFixed) => defineWorkflow('job', (flow) => body(flow, isFixed)))
  for (const isRestart of [false, true]) {
    await using node = await start(folder.path, list, broken)
    if (!isRestart) await node.entity(broken, 'one').ask('start')
    // Its own timer would take a minute.
    await expect.poll(async () => (await node.apps.call('stuck ls', {})).total, { timeout: 30_000 }).toBe(1)
    await expect.poll(async () => (await node.entity(broken, 'one').ask('status')).status).toBe('paused')
  }
  await using node = await start(folder.path, list, fixed)
  await workflowResult(node.entity(fixed, 'one'))
  expect(await node.entity(list, 'a').ask('count')).toBe(1)
})

test.for(['timer', 'run'])(
  'an ask with the time in its payload is not repeated by a stuck %s',
  async (kind) => {
    await using node = await startTestNode()
    let release = 'broken'
    const desk: any = defineEntity('desk', {
      state: () => ({}),
      on: {
        arm: (self) => self.after(0, 'due', undefined, { durable: true }),
        async due(self: any) {
          await self.entity(list, 'a').ask('count', self.now())
          const added = self.entity(list, 'a').ask('add', self.now())
          await (release === 'catches' ? added.catch(() => {}) : added)
          if (release === 'broken') bug()
        },
      },
    })
    const job = defineWorkflow('job', (flow: any) => flow.ask(desk, 'josé', 'due'))
    await (kind === 'run'
      ? node.entity(job, 'one').ask('start')
      : (node.entity(desk, 'josé') as any).ask('arm'))
    for (release of ['broken', 'fixed', 'catches']) {
      for (let minute = 0; minute < 10; minute++) await node.advance(60_000)
      expect(await (node.entity(list, 'a') as any).ask('count')).toBe(1)
      expect(await node.apps.call('stuck ls', { path: 'desk/josé' })).toMatchObject({
        items: release === 'catches' ? [] : [{ error: expect.stringContaining('an earlier attempt') }],
      })
    }
    await node.advance(2 * 86_400_000)
    expect(await node.runtime.host.durability!.journal.wakes(Infinity, 10)).toEqual([])
  },
)

test('a rollback undoes the bug of an event function in an entity that was only read', async () => {
  using folder = temporary()
  const sum = (sign, fields = {}) =>
    defineEntity('sum', {
      state: () => ({ total: 0, ...fields }),
      events: { added: (state, amount: number) => void (state.total += sign * amount) },
      on: { add: (self) => self.persist('added', 7), total: ({ state }) => state.total },
    })
  const ask = async (definition, message) => {
    await using node = await start(folder.path, definition)
    return await node.entity(definition, 'a').ask(message)
  }
  await ask(sum(1), 'add')
  expect(await ask(sum(-1, { note: '' }), 'total')).toBe(-7)
  expect(await ask(sum(1), 'total')).toBe(7)
})

test('a run pauses instead of repeating the ask that its finally block has made', async () => {
  using folder = temporary()
  for (const [fee, code] of [
    [bug, 'workflow-broken'],
    [() => 'fee', 'workflow-diverged'],
  ] as const) {
    const job = defineWorkflow('job', async (flow: any) => {
      try {
        await flow.ask(list, 'a', 'add', fee())
      } finally {
        await flow.ask(list, 'a', 'add', 'refund')
      }
    })
    await using node = await start(folder.path, list, job)
    await expect.poll(async () => (await node.entity(job, 'one').ask('start')).fault?.code).toBe(code)
    expect(await node.entity(list, 'a').ask('count')).toBe(1)
  }
})
