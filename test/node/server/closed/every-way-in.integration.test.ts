// Generated rules against a model: every operation, for every kind of caller, over every way in.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { appWith, club, job, marker, order, throwers } from './closed-app.ts'
import { callers, may, mayJoin, maySignal, orders, rules, visibleOrders } from './model.ts'
import { serveAllWays } from './ways-in.ts'
import type { Rules } from './model.ts'

const succeeds = (request) =>
  Promise.try(request).then(
    () => true,
    () => false,
  )

async function firstValue(watch) {
  await watch.caughtUp()
  watch.close()
  if (watch.state.error !== undefined) throw watch.state.error
  return watch.state.value
}

/** The same operations over a WebSocket and over HTTP. */
function transportsOf(visitor, client, key: string) {
  const send = (action) => (path, message, payload) =>
    visitor.post(`/api/v1/actors/${action}`, { path, message, payload })
  const room = client.entity('club', key)
  return {
    socket: {
      ask: (path, message, payload) => client.actor(path).ask(message, payload),
      tell: (path, message, payload) => client.actor(path).tell(message, payload),
      stream: (path, message, payload) => Array.fromAsync(client.actor(path).stream(message, payload)),
      watch: (type, id) => firstValue(client.entity(type, id).watch()),
      query: (type, query) => client.query(type, query),
      call: () => client.call('send'),
      async events() {
        for await (const event of room.events()) return event
        return undefined
      },
      async topic() {
        const subscription = client.subscribe(
          `club/${key}`,
          () => {},
          () => {},
        )
        await subscription.ready.finally(subscription)
      },
    },
    http: {
      ask: send('ask'),
      tell: send('tell'),
      stream: send('stream'),
      watch: (type, id) => visitor.post('/api/v1/entities/view', { type, key: id }),
      query: (type, query) => visitor.post('/api/v1/entities/query', { type, query }),
      call: () => visitor.post('/api/v1/commands/send', {}),
    },
  }
}

/** Tries everything on the room. Returns what its handlers should have received. */
async function checkRoom({ given, caller, key, transports }, isSeated: boolean): Promise<unknown[]> {
  const received = []
  const path = `club/${key}`
  for (const [name, via] of Object.entries<any>(transports)) {
    const place = `${key} over ${name}, ${isSeated ? 'with' : 'without'} a seat`
    // Only its own socket speaks for an anonymous caller, and only its seat can send.
    const reads = isSeated && (caller !== 'anonymous' || name === 'socket')
    const sends = may(given, caller, 'message', isSeated && caller !== 'anonymous')
    const outcomes = {
      watch: await succeeds(() => via.watch('club', key)),
      ask: await succeeds(() => via.ask(path, 'deposit', 5)),
      tell: await succeeds(() => via.tell(path, 'ping')),
      stream: await succeeds(() => via.stream(path, 'count', 1)),
      wrongType: await succeeds(() => via.ask(path, 'deposit', '5')),
      uncheckedAsk: await succeeds(() => via.ask(path, 'ping', 'unchecked')),
      uncheckedTell: await succeeds(() => via.tell(path, 'ping', 'unchecked')),
      unopened: await succeeds(() => via.ask(path, 'received')),
    }
    expect(outcomes, place).toEqual({
      watch: may(given, caller, 'watch', reads),
      ask: sends,
      tell: sends,
      stream: sends,
      wrongType: false,
      uncheckedAsk: false,
      uncheckedTell: false,
      unopened: false,
    })
    if (sends) received.push(5, 'nothing')
    for (const operation of ['events', 'topic'] as const)
      if (operation in via)
        expect(await succeeds(via[operation]), `${operation} of ${place}`).toBe(
          may(given, caller, operation, reads),
        )
    for (const how of Object.keys(throwers)) {
      const fault = await via.ask(path, 'fail', how).catch((error) => error)
      if (sends)
        expect(fault.message).toMatch(how === 'caused' ? 'The mail was refused' : /\(reference \w+\)/)
    }
  }
  return received
}

async function checkQueriesAndRuns({ given, caller, key, transports }): Promise<void> {
  for (const [name, via] of Object.entries<any>(transports)) {
    const keys = await via.query('order', {}).then(
      ({ rows }) => rows.map((row) => row.key).toSorted(),
      () => undefined,
    )
    expect(keys, `the orders of ${key} over ${name}`).toEqual(visibleOrders(given, caller))
    const run = `job/${key}-${name}`
    expect(await succeeds(() => via.ask(run, 'start', 'unchecked')), 'a start with input').toBe(false)
    await via.ask(run, 'start')
    for (const signal of ['address', 'paid']) {
      const send = (payload) => succeeds(() => via.ask(run, 'signal', { name: signal, payload }))
      expect([await send(undefined), await send(1)], `the signal ${signal} of ${run}`).toEqual([
        maySignal(given, caller, signal),
        false,
      ])
    }
    for (const how of Object.keys(throwers)) {
      for (const message of ['status', 'details']) await via.ask(`job/${how}`, message)
      await via.watch('job', how)
    }
    await via.query('job', {})
    await expect(via.call()).rejects.toMatchObject({ code: 'command-failed' })
  }
}

/** The removed member has one watch beside its seat, and another on a socket of its own. */
async function checkRemoval({ given, key }, ref, clients): Promise<void> {
  const watches = clients.map((client) => client.entity('club', key).watch())
  await Promise.all(watches.map((watch) => watch.caughtUp()))
  const seen = new Set()
  for (const watch of watches) watch.subscribe(({ value }) => seen.add(value))
  await ref.ask('remove', 'rex')
  await ref.ask('say', 'without rex')
  const isSpectator = may(given, 'rex', 'watch', false)
  if (isSpectator) await expect.poll(() => watches[1].state.value).toBe('without rex')
  else await expect.poll(() => watches.map(({ state }) => state.status)).toEqual(['failed', 'failed'])
  expect(seen.has('without rex'), 'what is written after the removal').toBe(isSpectator)
  for (const watch of watches) watch.close()
}

async function visit(service, given: Rules, caller: string, door: string): Promise<void> {
  const key = `${caller}-${door}`
  const ref = service.node.entity(club, key)
  await ref.ask('say', 'hello')
  const visitor = service.as(caller, door)
  const client = visitor.connect()
  const visiting = { given, caller, key, transports: transportsOf(visitor, client, key) }
  const received = await checkRoom(visiting, false)

  const isSeated = mayJoin(given, caller)
  // The watch is requested before the seat, as a page's hooks may do.
  const early = client.entity('club', key).watch()
  const seat = client.entity('club', key).presence({ name: 'unchecked' })
  await seat.caughtUp()
  expect(seat.isConnected, `the seat of ${key}`).toBe(isSeated)
  expect(await succeeds(() => firstValue(early)), `the early watch of ${key}`).toBe(
    may(given, caller, 'watch', isSeated),
  )
  received.push(...(await checkRoom(visiting, isSeated)))

  if (isSeated && caller === 'rex') {
    await checkRemoval(visiting, ref, [client, visitor.connect()])
    received.push(...(await checkRoom(visiting, false)))
  } else if (isSeated) {
    if (may(given, caller, 'message', true)) received.push(7)
    seat.send('deposit', 7)
    seat.send('ping', 'unchecked')
    await expect.poll(() => seat.state.status).toBe('failed')
  }
  seat.close()
  const closeCode = await visitor.sendFrame(key, 'library')
  expect(closeCode === 1011, `the frame of ${key}`).toBe(isSeated && caller !== 'rex')
  expect(await ref.ask('received'), `the payloads of ${key}`).toEqual(received)

  await checkQueriesAndRuns(visiting)
  const call = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'send' } }
  expect(await visitor.post('/api/v1/mcp/closed', call)).toMatchObject({ result: { isError: true } })
}

test('each caller may do and see what the model says, and never gets the marker', async () => {
  const check = async (given: Rules): Promise<void> => {
    await using service = await serveAllWays(appWith(given))
    for (const { key, ...placed } of orders) await service.node.entity(order, key).ask('place', placed)
    for (const how of Object.keys(throwers)) {
      await service.node.entity(job, how).ask('start', how)
      await service.node.entity(job, how).ask('ended')
    }
    for (const door of ['own', 'mount'])
      for (const caller of callers) await visit(service, given, caller, door)
    const traffic = service.traffic()
    // The proxy reads both HTTP bodies and WebSocket frames.
    expect(traffic).toMatch(/"jsonrpc"/)
    expect(traffic).toMatch(/"type":"error".*\(reference /)
    expect(traffic.match(new RegExp(`.{0,200}${marker}`))?.[0]).toBeUndefined()
  }
  const numRuns = Number(process.env['TEST_RUNS'] ?? 12)
  await fc.assert(fc.asyncProperty(rules, check), { numRuns, endOnFailure: true })
})
