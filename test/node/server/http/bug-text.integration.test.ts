// What an app's users learn about a failure: the text of a `Fault`, and only a reference for any other error.
import { defineApp, defineEntity, defineRead, defineWorkflow, Fault } from 'troupe'
import { expect, test } from 'vitest'
import { isShown } from '../../../../runtime/faults/text-mark.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { anything } from '../../../support/schemas.ts'

const secret = 'hidden@example.test'
const throwers = {
  type: () => undefined[secret],
  syntax: () => BigInt(secret),
  json: () => JSON.parse(secret),
  caught() {
    throw new Fault('fund-closed', 'The fund is closed', { cause: new Error(secret) })
  },
  lookAlike() {
    throw new Fault('hook-failed', 'The hook is taken')
  },
  own() {
    throw new Fault('ticket-exists', 'There is a ticket "TypeError: no cart"', {
      hint: 'Correct it.',
      details: { field: 'title' },
    })
  },
  quoted() {
    try {
      throwers.syntax()
    } catch (cause) {
      throw new Fault('fund-closed', `It failed: ${cause.message}`, { cause })
    }
  },
  detailed() {
    const cause = new TypeError(secret)
    throw new Fault('fund-closed', 'It failed', { cause, details: { why: cause.message } })
  },
  plain() {
    throw new Error(`It failed for ${secret}`)
  },
  range() {
    throw new RangeError(`The amount is too large for ${secret}`)
  },
  wrapped() {
    throw Fault.wrap(new Error(secret), 'mail-failed', 'Cannot send')
  },
  text() {
    throw secret
  },
}
function fail(how) {
  if (how?.includes('-')) throw new Fault(how, 'Please renew')
  return throwers[how]?.() ?? 'content'
}
const fund = defineEntity('fund', {
  state: () => ({}),
  view: ({ how }) => fail(how),
  accepts: { fail: anything, vet: { '~standard': { version: 1, vendor: 'test', validate: throwers.type } } },
  on: {
    vet() {},
    spoil: ({ state }) => void (state[secret] = () => {}),
    fail: (_, how) => fail(how),
    set: ({ state }, how) => void (state.how = how),
  },
})
const job = defineWorkflow('job', (flow, how = 'type') => flow.ask(fund, 'one', 'fail', how), {
  view: (run) => run,
})
const app = defineApp({
  name: 'funds',
  entities: [fund, job],
  commands: [
    defineRead({
      name: 'total',
      role: 'user',
      run: async (_, { get }) => fail((await get(fund, 'one'))?.how),
    }),
  ],
  access: {
    fund: { role: 'user', messages: ['fail', 'vet', 'spoil'], watch: true },
    job: { role: 'user', messages: ['status', 'details'], watch: true, query: true },
  },
  auth: () => ({ authenticate: (id) => ({ id, roles: id === 'operator' ? ['view'] : [], kind: 'user' }) }),
})

async function settled(watch) {
  await expect.poll(() => watch.state.status).not.toBe('loading')
  return watch.state.error ?? watch.state.value
}

async function failuresOf(service, user, how) {
  const client = service.client(user)
  await service.node.entity(fund, 'one').ask('set', how)
  const headers = { authorization: `Bearer ${user}`, 'content-type': 'application/json' }
  const response = await fetch(`${service.url}/api/v1/commands/total`, {
    method: 'POST',
    headers,
    body: '{}',
  })
  return [
    (await response.json()).error,
    await client.call('total', {}).catch((fault) => fault),
    await client
      .entity('fund', 'one')
      .ask('fail', how)
      .catch((fault) => fault),
    await settled(client.watchRead('total')),
    await settled(client.entity('fund', 'one').watch()),
  ]
}

test.each(['type', 'syntax', 'json', 'plain', 'range', 'wrapped', 'text'])(
  'a user gets a reference to the log for a %s error',
  async (how) => {
    const lines = []
    const log = { level: 'error', sink: (line) => void lines.push(JSON.stringify(line)) }
    await using service = await serveInProcess({ apps: [app], log })
    for (const fault of await failuresOf(service, 'ada', how)) {
      expect(JSON.stringify(fault)).not.toContain(secret)
      await expect.poll(() => lines.find((line) => line.includes(fault.details.reference))).toContain(secret)
    }
    for (const { message } of await failuresOf(service, 'operator', how)) expect(message).toContain(secret)
  },
)

test.each([
  ['lookAlike', 'The hook is taken'],
  ['caught', 'The fund is closed'],
])("an app's fault keeps its text: %s", async (how, text) => {
  await using service = await serveInProcess({ apps: [app] })
  for (const fault of await failuresOf(service, 'ada', how)) {
    expect(fault.message).toContain(text)
    expect(JSON.stringify(fault)).not.toContain(secret)
  }
})

test("the mark tells an app's own text from a bug's", async () => {
  await using service = await serveInProcess({ apps: [app], http: { showsBugs: false } })
  async function faultsOf(how) {
    await service.node.entity(job, how).ask('start', how)
    await service.node.entity(job, how).ask('ended')
    const { fault } = await service.client('ada').entity('job', how).ask('status')
    return [fault, ...(await failuresOf(service, 'ada', how))].map((one) => Fault.from(one).toJSON())
  }
  const whole = {
    message: 'There is a ticket "TypeError: no cart"',
    hint: 'Correct it.',
    details: { field: 'title' },
  }
  for (const fault of await faultsOf('own')) {
    expect(fault).toMatchObject(whole)
    expect(fault).not.toHaveProperty('textMark')
  }
  for (const how of ['quoted', 'detailed', 'plain', 'wrapped'])
    expect(JSON.stringify(await faultsOf(how))).not.toContain(secret)
})

test('a stored record without the mark is hidden if it quotes its cause, also after it is copied', () => {
  const cause = { name: 'Error', message: secret }
  const records = [`Cannot send: it threw Error: ${secret}`, 'Cannot send'].map((message) =>
    Fault.from({ code: 'mail-failed', message, hint: '', cause }).toJSON(),
  )
  expect(records.map((record) => isShown(record))).toEqual([false, true])
})

test("a schema's bug, an unstorable state and the cause of a run's refusal stay hidden", async () => {
  await using service = await serveInProcess({ apps: [app] })
  await service.node.entity(job, 'one').ask('start', 'caught')
  await service.node.entity(job, 'one').ask('ended')
  for (const user of ['operator', 'ada']) {
    const client = service.client(user)
    const asks = ['vet', 'spoil'].map((message) =>
      client
        .entity('fund', message)
        .ask(message)
        .catch((fault) => fault),
    )
    const answers = await Promise.all([...asks, client.entity('job', 'one').ask('status')])
    expect(answers.map((answer) => JSON.stringify(answer).includes(secret))).toEqual(
      answers.map(() => user === 'operator'),
    )
  }
})

test('a paused run shows its bug only to operators', async () => {
  await using service = await serveInProcess({ apps: [app] })
  await service.node.entity(job, 'one').ask('start')
  await expect.poll(async () => (await service.node.entity(job, 'one').ask('status')).status).toBe('paused')
  for (const user of ['operator', 'ada']) {
    const client = service.client(user)
    const run = client.entity('job', 'one')
    const answers = [
      await run.ask('status'),
      await run.ask('details'),
      await settled(run.watch()),
      await client.query('job', {}),
      await settled(client.watchQuery('job', {})),
      await client.query('job', { groupBy: 'problem' }).catch(({ code }) => code),
      await client.query('job', { where: { problem: { prefix: 'Cannot' } } }).then(
        ({ rows }) => rows.length === 1 && 'TypeError',
        ({ code }) => code,
      ),
    ]
    expect(answers.map((answer) => JSON.stringify(answer).includes('TypeError'))).toEqual(
      answers.map(() => user === 'operator'),
    )
  }
})

test.each(['subscription-expired', 'offer-expired', 'token-expired', 'seat-unavailable'])(
  'the refusal %s clears a watched value',
  async (code) => {
    await using service = await serveInProcess({ apps: [app] })
    const client = service.client('ada')
    const watches = [client.watchRead('total'), client.entity('fund', 'one').watch()]
    for (const watch of watches) expect(await settled(watch)).toBe('content')
    await service.node.entity(fund, 'one').ask('set', code)
    for (const watch of watches)
      await expect
        .poll(() => watch.state)
        .toMatchObject({ status: 'failed', value: undefined, error: { code } })
  },
)
