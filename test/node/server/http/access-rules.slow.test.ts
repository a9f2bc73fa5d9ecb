// Generated rules, channels and changes of membership, compared with a reference model.
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity, topic } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { decide } from '../../../../node/apps/access-decision.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { serveInProcess } from '../../../support/serve.ts'

const channels = ['message', 'watch', 'events', 'presence', 'topic', 'query'] as const
const roomOf = (name: string) =>
  defineEntity(name, {
    state: () => ({ said: 0 }),
    events: { said: (state) => void state.said++ },
    view: (state) => state,
    index: (state) => state,
    on: {
      say: (self) => (self.persist('said'), topic(self.path).publish(self, 1)),
      async *tail({ signal }) {
        yield 1
        await new Promise((resolve) => signal.addEventListener('abort', resolve))
      },
    },
  })

/** Opens a channel, and returns a function that says whether it is open now, or undefined before it is known. */
function open(client, type: string, key: string, channel: string): () => boolean | undefined {
  const room = client.entity(type, key)
  let isOpen: boolean | undefined
  const [opened, closed] = [() => (isOpen = true), () => (isOpen = false)]
  if (channel === 'topic') void room.subscribe(opened, closed).ready.then(opened, closed)
  else if (channel === 'message' || channel === 'events')
    void Array.fromAsync(channel === 'events' ? room.events() : room.stream('tail'), opened).catch(closed)
  else {
    const live = channel === 'query' ? client.watchQuery(type) : room[channel]()
    return () =>
      ({ failed: false, live: channel !== 'query' || live.state.value?.rows.some((row) => row.key === key) })[
        live.state.status
      ]
  }
  return () => isOpen
}

test('every channel follows its rule, also while it is open', async () => {
  const random = seededRandom(Number(process.env['TEST_SEED'] ?? 1))
  const teams = { ada: 'Team A', bob: 'b', cyd: 'Team A' }
  const rules = Array.from({ length: 8 }, (_, index) => ({
    type: `room${index}`,
    isReleased: index % 2 === 1,
    role: random.integer(4) === 0 ? 'staff' : 'user',
    isNarrow: index < 6,
    offered: channels.filter(() => random.integer(5) > 0),
  }))
  const spec = { access: {}, expose: [] as object[], topics: [] as object[] }
  for (const { type, isReleased, role, isNarrow, offered } of rules) {
    const has = (channel) => offered.includes(channel)
    const parts = {
      messages: has('message') ? ['tail'] : [],
      watch: has('watch'),
      events: has('events') ? ['said'] : [],
      presence: has('presence'),
    }
    const byKey = ({ caller, key }) => key === caller.attributes.team
    const common = {
      role,
      ...(isNarrow && {
        allows: isReleased
          ? (caller, path) => byKey({ caller, key: decodeURIComponent(path.split('/')[1]) })
          : byKey,
      }),
    }
    // It selects every row, so only `allows` hides the others.
    const where = isNarrow ? () => ({}) : undefined
    if (!isReleased)
      spec.access[type] = { ...common, ...parts, topic: has('topic'), query: has('query') && (where ?? true) }
    else
      spec.expose.push(
        { ...common, ...parts, path: `${type}/*` },
        ...(has('query') ? [{ ...common, query: type, where }] : []),
      )
    if (isReleased && has('topic')) spec.topics.push({ ...common, topic: `${type}/*` })
  }
  const entities = rules.map(({ type }) => roomOf(type))
  const authenticate = (id) => ({
    id,
    kind: 'user',
    roles: id === 'ada' ? ['staff'] : [],
    attributes: { team: teams[id] },
  })
  const app = defineApp({
    name: 'chat',
    entities,
    roles: { staff: { summary: '' } },
    auth: () => ({ authenticate }),
    ...spec,
  })
  await using service = await serveInProcess({ apps: [app] })
  for (const room of entities)
    await service.node.entity(room, 'Team A').ask('say', undefined, { retry: true })
  const probes = Object.keys(teams).flatMap((user) => {
    const client = service.client(user)
    return rules.flatMap((rule) =>
      channels.map((channel) => ({
        user,
        rule,
        channel,
        hasEnded: false,
        isOpen: open(client, rule.type, 'Team A', channel),
      })),
    )
  })
  for (const change of [{}, { ada: 'b', bob: 'Team A' }, { ada: 'Team A', cyd: 'b' }]) {
    Object.assign(teams, change)
    const expected = probes.map((probe) => {
      const { user, rule, channel } = probe
      const isAllowed =
        rule.offered.includes(channel) &&
        (rule.role === 'user' || user === 'ada') &&
        (!rule.isNarrow || teams[user] === 'Team A')
      // Watched values come back by themselves.
      probe.hasEnded ||= !isAllowed && ['message', 'events', 'topic'].includes(channel)
      return isAllowed && !probe.hasEnded
    })
    const wrong = () =>
      probes
        .filter(({ isOpen }, index) => isOpen() !== expected[index])
        .map(({ user, rule, channel }) => `${user} ${rule.type} ${channel}`)
    await expect.poll(wrong).toEqual([])
  }
})

test('counts and pages leave out the rows that a rule hides', async () => {
  await using node = await startTestNode()
  const room = roomOf('room')
  for (let key = 100; key < 230; key++) await node.entity(room, `${key}`).ask('say')
  const access = { mayShow: async (path: string) => path.endsWith('0') }
  for (const count of [false, true]) {
    const first = await node.queries.query('room', { limit: 10, count }, access)
    const second = await node.queries.query('room', { limit: 10, count, after: first.next }, access)
    expect([first.rows.length, second.rows.map(({ key }) => key), second.next, second.total]).toEqual([
      10,
      ['200', '210', '220'],
      null,
      count ? 13 : undefined,
    ])
  }
})

test.each([() => new Promise(() => {}), () => Promise.reject(new Error('a bug')), () => 'yes'])(
  'the rule %s refuses',
  async (allows) => {
    const app = defineApp({
      name: 'chat',
      entities: [roomOf('room')],
      access: { room: { role: 'user', watch: true, allows } },
    })
    await using node = await startTestNode({ apps: [app] })
    const decision = decide(node, {
      caller: { id: 'ada', kind: 'user', roles: [] },
      operation: 'watch',
      path: 'room/a',
    }).catch(() => 'refused')
    await node.advance(10_000)
    expect(await decision).toBe('refused')
  },
)

test.each([
  { access: { room: { role: 'user', allow: () => false } } },
  ...[
    { query: { owner: 'ada' } },
    { allows: false },
    { watch: 'false' },
    { messages: 'say' },
    { events: true },
    { role: undefined },
  ].map((wrong) => ({ access: { room: { role: 'user', ...wrong } as never } })),
  { expose: [{ query: 'room', role: 'user', where: { owner: 'ada' } as never }] },
  { access: { rooms: { role: 'user' } } },
  { expose: [{ path: 'room/*', role: 'user', where: () => ({}) }] },
  { topics: [{ topic: 'room/*', role: 'user', messages: [] }] },
])('an app with %j does not start', async (rules) => {
  const start = async () =>
    await startTestNode({ apps: [defineApp({ name: 'chat', entities: [roomOf('room')], ...rules })] })
  await expect(start()).rejects.toMatchObject({ code: 'app-invalid' })
})

test("a command's asks carry its caller, and what it leaves behind does not", async () => {
  const mirror = defineEntity('mirror', { state: () => ({}), on: { who: (self) => self.metadata.caller } })
  const who = () => node.entity(mirror, 'one').ask('who')
  const later = Promise.withResolvers<void>()
  let leftBehind
  const once = async () => ((leftBehind = later.promise.then(who)), [await who(), await who()])
  async function* many() {
    yield await who()
    yield await who()
  }
  const commands = [once, many].map((run) =>
    defineCommand({ name: run.name, summary: 'Ask.', role: 'user', run }),
  )
  await using node = await startTestNode({
    apps: [defineApp({ name: 'hall', entities: [mirror], commands })],
  })
  const seen = ['ada', 'bob'].map(async (id) => {
    const options = { caller: { id, kind: 'user', roles: [] } }
    const streamed = await Array.fromAsync(node.apps.stream('many', {}, options))
    expect([...streamed, ...(await node.apps.call('once', {}, options))]).toEqual([id, id, id, id])
  })
  await Promise.all(seen)
  later.resolve()
  expect(await leftBehind).toBeUndefined()
})

test('a user is told of the missing rule, and an operator of the missing role', async () => {
  await using node = await startTestNode({ apps: [defineApp({ name: 'chat', entities: [roomOf('room')] })] })
  const say = (roles) =>
    decide(node, {
      caller: { id: 'ada', kind: 'user', roles },
      operation: 'message',
      path: 'room/a',
      message: { name: 'say', action: 'ask' },
    })
  await expect(say([])).rejects.toThrow('has no access rule for "say" of "room/a"')
  await expect(say(['view'])).rejects.toThrow('does not have the role "operate"')
})
