// The programs whose results must not depend on placement. `run.ts` describes their context.
import { topic } from 'troupe'
import { describeValue } from '../values.ts'
import * as app from './app.ts'

export interface Program {
  readonly name: string
  readonly expected: unknown
  run(context: any): Promise<unknown>
  /** By the ID of a row in the guarantees: the result in the placements to which that row applies. */
  readonly differs: Readonly<Record<string, unknown>>
}

export const programs: Program[] = []

function program(name: string, expected: unknown, run: Program['run'], differs = {}) {
  programs.push({ name, expected, run, differs })
}

/** The reference model of a message: each occurrence of an object is a separate, ordinary object. */
function asMessage(value) {
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Date || ArrayBuffer.isView(value)) return structuredClone(value)
  if (value instanceof Map) return new Map(Array.from(value, asMessage))
  if (value instanceof Set) return new Set(Array.from(value, asMessage))
  return Array.isArray(value)
    ? value.map(asMessage)
    : Object.fromEntries(Object.entries(value).map(asMessage))
}

const codeOf = (fault) => fault.code
const firstSeed = Number(process.env['TEST_SEED'] ?? 1)
const orders = [8, 20, 20, 40, 2_000].map((size, index) => ({ seed: firstSeed + index, size }))
const external = { isExternal: true }

for (const definition of [app.actor, app.typed, app.entity, app.eventEntity, app.eventActor, app.gatedActor])
  for (const order of orders) {
    const model = app.generated(order)
    app.mark(model)
    program(`${definition.name}: state ${order.seed}`, describeValue(model), async ({ open, ask }) => {
      const ref = await open(definition)
      await ask(ref, 'keep', order)
      await ask(ref, 'mark')
      return ask(ref, 'value')
    })
  }

for (const definition of [app.entity, app.eventEntity, app.eventActor])
  program(`${definition.name}: a fault in the state`, 'Fault(Sold out)', async ({ open, ask }) => {
    const ref = await open(definition)
    await ask(ref, 'keepFault')
    return ask(ref, 'value')
  })

for (const definition of [app.actor, app.entity]) {
  const isEntity = definition === app.entity
  const byReference = (result) => (isEntity ? {} : { L1: result })
  const add = (name, expected, run, differs?) =>
    program(
      `${definition.name}: ${name}`,
      expected,
      async (context) => run(await context.open(definition), context),
      differs,
    )

  for (const order of orders) {
    const sent = describeValue(asMessage(app.generated(order)))
    const same = byReference(describeValue(app.generated(order)))
    add(`payload ${order.seed}`, sent, (ref) => ref.ask('describe', app.generated(order)), same)
    add(`reply ${order.seed}`, sent, (ref) => ref.ask('generate', order).then(describeValue), same)
  }
  for (const [kind, make] of Object.entries(app.unsendable)) {
    const outcome = (asked) => asked.then(() => 'sent', codeOf)
    add(
      `${kind} as a payload`,
      'payload-unencodable',
      (ref) => outcome(ref.ask('describe', make())),
      byReference('sent'),
    )
    add(
      `${kind} as a reply`,
      ['payload-unencodable', isEntity ? [] : [kind]],
      async (ref) => [await outcome(ref.ask('unsendable', kind)), await ref.ask('log')],
      byReference(['sent', [kind]]),
    )
  }
  const faults = {
    subclass: 'Fault sold-out',
    library: 'Fault handler-failed Error 23505',
    cause: 'Fault no-way Error 23505',
    cut: 'Fault no-way',
  }
  for (const [kind, parts] of Object.entries(faults))
    add(`throws ${kind}`, parts, (ref) => ref.ask('fail', kind).catch(app.partsOf))
  add('a stream throws', faults.subclass, (ref) => Array.fromAsync(ref.stream('broken')).catch(app.partsOf))
  add('a stream reuses its item', [1, 2, 3], (ref) =>
    Array.fromAsync(ref.stream('progress'), ({ done }) => done),
  )
  add('an unknown message', 'message-unknown', (ref) => ref.ask('nothing').catch(codeOf))
  add('metadata', { caller: 'é' }, (ref) => ref.ask('metadata', undefined, { metadata: { caller: 'é' } }))

  add(
    'a handler changes its payload',
    [2, 1],
    async (ref) => {
      const list = [2, 1]
      await ref.ask('sort', list)
      return list
    },
    byReference([1, 2]),
  )
  add(
    'a caller changes a reply',
    [],
    async (ref, { ask }) => {
      const log = await ask(ref, 'log')
      log.push(1)
      return ask(ref, 'log')
    },
    byReference([1]),
  )
  add('tells keep their order', [0, 1, 2, 3, 4, 5], async (ref, { ask }) => {
    for (let item = 0; item < 6; item++)
      if (item % 3 === 2) await ask(ref, 'add', item)
      else ref.tell('add', item)
    return ask(ref, 'log')
  })
  add('a Set of refs', [1, 1, true, 0], async (to, { open, ask }) => {
    const member = await open(definition)
    return [
      await ask(to, 'join', member),
      await ask(member, 'visit', { to, message: 'join' }),
      await ask(member, 'isMe', member),
      await ask(member, 'visit', { to, message: 'leave' }),
    ]
  })

  add("the app's own payload is not parsed", { amount: 5, note: 'gift' }, (ref) =>
    ref.ask('pay', { amount: 5, note: 'gift' }),
  )
  add('an external payload is parsed once', { amount: 500 }, (ref) =>
    ref.ask('pay', { amount: 5, note: 'gift' }, external),
  )
  add(
    "an operator's payload is parsed once",
    { amount: 500 },
    async (ref, { node }) =>
      (await node.apps.call('ask', { actor: ref.path, message: 'pay', payload: { amount: 5 } })).reply,
  )
  add(
    'a forwarded payload',
    [{ amount: 5 }, { amount: 500 }, 'payload-refused'],
    async (ref, { open, ask }) => {
      const to = await open(definition)
      const relay = (amount, options?) => ask(ref, 'relay', { to, payment: { amount } }, options)
      return [await relay(5), await relay(5, external), await relay('5', external).catch(codeOf)]
    },
  )
  add('a timer', ['tick'], async (ref, { ask, until }) => {
    await ask(ref, 'remind', { durable: isEntity })
    await until(async () => (await ref.ask('log')).length > 0)
    return ref.ask('log')
  })
  add(
    'a subscription',
    [1, 2],
    async (ref, { node, id, ask, gossip }) => {
      for (const [index, message] of ['subscribe', 'subscribe', 'unsubscribe'].entries()) {
        await ask(ref, message, id)
        await gossip()
        await topic(id).publish(node, index + 1)
      }
      return ref.ask('log')
    },
    isEntity ? { L5: [] } : {},
  )
}

program('entity: a sender changes a payload after sending it', [{ count: 1 }], async ({ open }) => {
  const [ref, item] = [await open(app.entity), { count: 1 }]
  ref.tell('add', item)
  // In strict mode the payload is frozen.
  Reflect.set(item, 'count', 2)
  return ref.ask('log')
})
program(
  'entity: a list with a named property',
  '["a"]',
  async ({ open }) => (await open(app.entity)).ask('describe', /a/.exec('a')).catch(codeOf),
  { L2: 'payload-unencodable' },
)
program('a transaction', [{ amount: 5 }, 'Fault sold-out'], async ({ node, open }) => {
  const refs = [await open(app.entity), await open(app.entity)]
  return [
    await node.transact(refs, (one) => one.ask('pay', { amount: 5 })),
    await node.transact(refs, (_, other) => other.ask('fail', 'subclass')).catch(app.partsOf),
  ]
})

program('a stash and a behaviour', [1, 2], async ({ open, ask, step }) => {
  const ref = await open(app.actor)
  await ask(ref, 'close')
  for (const item of [1, 2]) ref.tell('add', item)
  await step()
  await ask(ref, 'open')
  return ref.ask('log')
})
program('a watch', ['stopped'], async ({ open, ask, until }) => {
  const [watcher, target] = [await open(app.actor), await open(app.worker)]
  await ask(watcher, 'watch', target)
  target.stop()
  await until(async () => (await watcher.ask('log')).length > 0)
  return watcher.ask('log')
})
program('a deferred reply', 7, async ({ open, ask }) => {
  const ref = await open(app.actor)
  const reply = ref.ask('defer', undefined, { timeoutMs: 600_000 }).catch(codeOf)
  await ask(ref, 'log')
  await ref.ask('answer')
  return reply
})
program(
  'a running task',
  [],
  async ({ open, ask }) => {
    const ref = await open(app.actor)
    await ask(ref, 'task')
    return ref.ask('log')
  },
  { L4: ['task-interrupted'] },
)
program('an anonymous child', [1, true, 0], async ({ open, ask }) => {
  const to = await open(app.actor)
  const child = await ask(to, 'anonymous')
  return [
    await ask(to, 'join', child),
    await ask(child, 'isMe', child),
    await ask(child, 'visit', { to, message: 'leave' }),
  ]
})
program(
  'spawn arguments',
  [3, []],
  async ({ open, ask }) => {
    const list = []
    const ref = await open(app.worker, list)
    for (const message of ['push', 'push', 'range']) await ask(ref, message).catch(codeOf)
    return [await ref.ask('push'), list]
  },
  { L1: [3, [1, 1, 1]] },
)
program(
  'a nested tree keeps its states and its restart budget',
  [1, 1, 2, 2, 1, 3],
  async ({ node, open, ask }) => {
    const { path } = await open(app.tree)
    const [a, b, c] = ['branch/a', 'branch/b', 'c'].map((name) => node.lookup(`${path}/${name}`))
    const counts = []
    for (let crash = 0; crash < 3; crash++) {
      await ask(a, 'range').catch(codeOf)
      counts.push(await b.ask('count', undefined, { retry: true }), await c.ask('count'))
    }
    return counts
  },
)

for (const isPlaced of [false, true]) {
  const add = (name, definition, expected, run) =>
    program(`a ${isPlaced ? 'placed' : 'local'} child ${name}`, expected, async (context) => {
      const parent = await context.open(definition)
      const start = (child, options) =>
        context.ask(parent, 'start', {
          name: context.id + child,
          ...(isPlaced && { place: context.otherPlace }),
          ...options,
        })
      return run(start, context)
    })
  const burst = (child, messages) =>
    Promise.all(messages.map((message) => child.ask(message, 'library').catch(codeOf)))
  add('keeps its mailbox during a backoff', app.parent, [1, 'handler-failed', 1, 2], async (start) =>
    burst(await start('a', { backoff: { minMs: 50 } }), ['count', 'fail', 'count', 'count']),
  )
  add('follows a rule with a class', app.parent, [1, 'handler-failed', 2], async (start) =>
    burst(await start('a'), ['count', 'range', 'count']),
  )
  add('uses up its budget', app.parent, [1, 1, 'failed'], async (start, { ask }) => {
    const child = await start('a')
    const exit = new Promise((resolve) => child.watch(({ cause }) => resolve(cause)))
    const counts = []
    for (let crash = 0; crash < 2; crash++)
      counts.push(await ask(child, 'fail', 'library').catch(() => child.ask('count')))
    child.tell('fail', 'library')
    return [...counts, await exit]
  })
  add('is stopped by a rule', app.parent, 'sold-out', async (start, { ask }) => {
    const child = await start('a')
    const exit = new Promise((resolve) => child.watch(({ fault }) => resolve(fault.code)))
    await ask(child, 'count')
    child.tell('fail', 'subclass')
    return exit
  })
  add('restarts with its sibling', app.team, [1, 'handler-failed', 1, 1], async (start, { ask }) => {
    const [a, b] = [await start('a'), await start('b')]
    return [await ask(b, 'count'), ...(await burst(a, ['fail', 'count'])), await b.ask('count')]
  })
}

for (const [definition, counts] of [
  [app.pool, [1, 1, 2, 2]],
  [app.hashedPool, [1, 2, 3, 4]],
])
  program(
    `${definition.name}: a bad job costs one job`,
    ['handler-failed', ...counts, { amount: 500 }],
    async ({ open }) => {
      const pool = await open(definition)
      const jobs = ['range', 'count', 'count', 'count', 'count'].map((message) =>
        pool.ask(message).catch(codeOf),
      )
      return [...(await Promise.all(jobs)), await pool.ask('pay', { amount: 5 }, external)]
    },
  )
// A pool passes over a worker that is restarting, so the workers' shares depend on how long that takes on another node.
program(
  'spread-pool: a bad job costs one job',
  ['handler-failed', true, { amount: 500 }],
  async ({ open }) => {
    const pool = await open(app.spreadPool)
    const [bad, ...counts] = await Promise.all(
      ['range', 'count', 'count', 'count', 'count'].map((message) => pool.ask(message).catch(codeOf)),
    )
    const isEachCountedOnce = ['1,1,2,2', '1,1,2,3', '1,2,3,4'].includes(counts.toSorted().join())
    return [bad, isEachCountedOnce || counts, await pool.ask('pay', { amount: 5 }, external)]
  },
)
for (const definition of [app.pool, app.spreadPool, app.hashedPool])
  program(`${definition.name}: exhausted workers are replaced`, 1, async ({ open, step }) => {
    const pool = await open(definition)
    await Promise.allSettled(Array.from({ length: 8 }, () => pool.ask('range')))
    await step()
    return pool.ask('count')
  })
program(
  'a watcher hears once of each end during a disruption',
  ['stopped', 'stopped', 'stopped'],
  async ({ node, id, open, step, until }) => {
    const watcher = await open(app.actor)
    for (let round = 1; round <= 3; round++) {
      // The name is free as soon as the watcher has heard of the previous end.
      const watched = await node.spawn(app.worker, { name: `${id}-watched`, isSingleton: true })
      await watcher.ask('watch', watched)
      await step()
      watched.stop()
      await step()
      await until(async () => (await watcher.ask('log')).length >= round)
    }
    return watcher.ask('log')
  },
)
program("a pool's workers share their arguments", [1, 2, 3], async ({ open, ask }) => {
  const pool = await open(app.pool, [])
  return [await ask(pool, 'push'), await ask(pool, 'push'), await ask(pool, 'push')]
})

for (const definition of [app.scriptActor, app.scriptEntity])
  program(
    `${definition.name}: a resource, an interceptor and the sandbox`,
    ['visit 2', 'visit 5'],
    async ({ open, ask }) => {
      const ref = await open(definition)
      return [await ask(ref, 'visit', 2), await ask(ref, 'visit', 3)]
    },
  )

const flowValue = () => app.generated({ seed: 3, size: 30 })
const flowText = describeValue(asMessage(flowValue()))
program('a workflow', ['Fault sold-out', flowText, flowText], async ({ id, open, ask, until }) => {
  const run = await open(app.flow)
  await ask(run, 'start', { key: id, value: flowValue() })
  await ask(run, 'signal', { name: 'go' })
  await until(async () => (await run.ask('status')).status !== 'running')
  return (await run.ask('status')).result
})
program('a cron job', true, async ({ open, ask }) => {
  const job = await open(app.cron)
  await ask(job, 'schedule', { pattern: '0 0 1 6 *' })
  return (await job.ask('status')).nextMs > 0
})
program('a projection', 8, async ({ node, id, open, step }) => {
  const projection = await node.project({
    name: id,
    actor: `event-entity/${id}-*`,
    state: () => ({ count: 0 }),
    on: { marked: (state) => state.count++ },
  })
  for (let count = 0; count < 8; count++) await (await open(app.eventEntity)).ask('mark')
  await step()
  await projection.reached()
  await projection.stop()
  return projection.state.count
})

for (const name of ['a', 'b', 'c'])
  program(
    `a client's room, view and read (${name})`,
    {
      heard: ['admin 100', 'admin 200'],
      view: {
        payments: new Map([
          [0, 100],
          [1, 200],
        ]),
      },
      read: { total: 300 },
    },
    async ({ client, open, step, until }) => {
      const key = (await open(app.room)).path.split('/')[1]
      const room = client.entity('room', key)
      const [seat, watch] = [room.presence(), room.watch()]
      const seen = { heard: [], view: undefined }
      seat.onMessage((message) => seen.heard.push(message))
      watch.subscribe(({ value }) => (seen.view = value))
      await seat.caughtUp()
      seat.send('pay', { amount: 1 })
      await until(() => seen.heard.length === 1)
      await step()
      await room.ask('pay', { amount: 2 })
      await until(() => seen.heard.length === 2 && seen.view?.payments.size === 2)
      return { ...seen, read: await client.call('total', { key }) }
    },
  )
