// A bicycle rental in two releases, and its simulation. Each planted mistake is on the line whose comment is its name.
import assert from 'node:assert/strict'
import { defineApp, defineCommand, defineEntity, defineQueue, defineWorkflow, Fault, param } from 'troupe'
import { anything } from '../../support/schemas.ts'

const riders = ['ada', 'bob', 'cyd']
const bikes = ['bike1', 'bike2', 'bike3', 'bike4', 'bike5', 'bike6']
const patiently = { retry: { forMs: 120_000 } }

function walletOf(bug: string, version: number) {
  const stars = version === 1 ? 'stars' : 'points'
  return defineEntity('wallet', {
    version,
    state: () => ({ cents: 1_000, [stars]: 0 }),
    ...(version === 2 && {
      upgrade: (old) => ({
        cents: old.cents,
        points: old[bug === 'upgrade' ? 'points' : 'stars'] ?? 0, // upgrade
      }),
      downgrade: ({ cents, points }) => ({ cents, stars: points }),
    }),
    on: {
      deposit({ state }, cents: number) /* omission */ {
        if (bug === 'omission' && cents === 95) return
        state[stars]++
        if (bug === 'branch' && cents >= 90) state.cents += Math.floor(cents / 20) * 20 - 20 // branch
        else state.cents += cents
      },
      pay({ state }, cents: number) {
        if (cents > state.cents) throw new Fault('wallet-empty', 'Not enough money')
        state.cents -= cents
      },
      refund({ state }, cents: number) {
        assert.ok(cents > 0)
        state.cents += bug === 'sign' ? -cents : cents // sign
      },
      receive: ({ state }, cents: number) => void (state.cents += cents),
      read: ({ state }) => ({ cents: state.cents - (bug === 'read' ? 3 : 0), points: state[stars] }), // read
    },
  })
}

export function rental(bug = '', version = 1) {
  const wallet = walletOf(bug, version)
  const till = defineEntity('till', {
    state: () => ({ total: 0, sales: 0 }),
    events: {
      sold(state, sale: { cents: number; price?: number }) {
        state.sales++
        state.total += bug === 'event' ? sale.price : sale.cents // event
      },
    },
    on: {
      sell: (self, cents: number) => self.persist('sold', { cents }), // persist
      read: ({ state }) => state,
    },
  })
  const station = defineEntity('station', {
    state: () => ({ free: [...bikes], holds: new Map<string, { rider: string; status: string }>() }),
    accepts: { hold: anything, ride: anything },
    on: {
      async hold(self, { bike, rider }: { bike: string; rider: string }) {
        const index = self.state.free.indexOf(bike)
        if (index < 0 && bug !== 'handler') throw new Fault('bike-taken', 'Somebody has that bike')
        await self.entity(wallet, rider).ask('pay', 7) // handler
        if (index < 0) throw new Fault('bike-taken', 'Somebody has that bike')
        self.state.holds.set(bike, { rider, status: 'held' })
        self.state.free.splice(bug === 'index' ? index + 1 : index, 1) // index
        self.after(40_000, 'expire', bike, { key: bike, durable: true })
      },
      ride(self, bike: string) {
        self.state.holds.get(bike).status = 'riding'
        if (bug !== 'cancel') self.cancel(bike)
      },
      expire({ state }, bike: string) {
        const hold = state.holds.get(bike)
        hold.status = 'expired' // cancel
      },
      read: ({ state }) => state,
    },
  })
  const guides = defineQueue('guides', { concurrency: 2 })
  const leg = defineWorkflow(
    'leg',
    async (flow, { rider, cents }: { rider: string; cents: number }) => {
      await flow.ask(wallet, rider, 'pay', cents)
      const book = async ({ idempotencyKey }) => {
        const headers = { 'idempotency-key': bug === 'service-key' ? rider : idempotencyKey }
        const response = await fetch('https://guides.test/book', { method: 'POST', headers }) // service-key
        if (!response.ok) throw new Error('No guide')
      }
      await flow.step('guide', book, { queue: guides, retry: { attemptsMax: 50 } })
      await flow.ask(till, 'main', 'sell', cents)
    },
    { accepts: { start: anything } },
  )
  const tour = defineWorkflow(
    'tour',
    async (flow, rider: string) => {
      if (bug === 'argument') await flow.waitForAny([]) // argument
      for (const [index, cents] of [11, 13, 11].entries()) {
        const key = `${flow.id}-${bug === 'conflict' ? 0 : index}`
        await flow.child(leg, key, { rider, cents }) // conflict
      }
    },
    { accepts: { start: anything } },
  )
  const race = defineWorkflow(
    'race',
    async (flow, rider: string) => {
      const enter = async ({ ask }) => {
        if (bug === 'step') await ask(wallet, rider, 'pay', 17) // step
        throw new Fault('race-full', 'The race is full')
      }
      const compensate = (_, { ask }) => ask(wallet, bug === 'receiver' ? 'desk' : rider, 'refund', 17) // receiver
      if (bug !== 'step') await flow.ask(wallet, rider, 'pay', 17, { compensate })
      if (bug === 'paused') await flow.ask(wallet, 'desk', 'deposit', 1) // paused
      await flow.waitFor(bug === 'signal' ? 'paid' : 'ready') // signal
      await flow.step('enter', enter, { retry: { attemptsMax: 1 } })
    },
    { accepts: { start: anything } },
  )
  const command = (name: string, run) =>
    defineCommand({
      name: `rental ${name}`,
      summary: name,
      role: 'user',
      parameters: { to: param.text('rider'), cents: param.number('amount') },
      run,
    })
  const commands = [
    command('topup', ({ to, cents }, { node, idempotencyKey }) => {
      const options = { idempotencyKey: bug === 'key' ? `${to}-${cents}` : idempotencyKey, retry: true }
      return node.entity(wallet, to).ask('deposit', cents, options) // key
    }),
    command('gift', async ({ to, cents }, { node, caller, idempotencyKey }) => {
      const wallets = [node.entity(wallet, caller.id), node.entity(wallet, to)]
      const options = { idempotencyKey, retry: true }
      const give = async (giver, taker, own?) => {
        await taker.ask('receive', cents, own) // command
        await giver.ask('pay', cents, own)
      }
      if (bug === 'command') await give(wallets[0], wallets[1], options)
      else await node.transact(wallets, give, options)
    }),
    command('tour', async ({ to, cents }, { node }) => {
      await node.entity(tour, `tour${bug === 'start' ? 0 : cents}`).ask('start', to, { retry: true }) // start
    }),
  ]
  const app = defineApp({
    name: 'rental',
    entities: [wallet, till, station, guides, leg, tour, race],
    commands,
    access: {
      station: { role: 'user', messages: ['hold', 'ride'] },
      race: { role: 'user', messages: ['start'], signals: ['ready'] },
    },
  })
  return { app, wallet, till, station }
}

export function dayOf(bug: string) {
  const { app, wallet, till, station } = rental(bug)
  const options = {
    newer: rental(bug, 2).app,
    setup({ service }) {
      const bookings = new Set()
      service('https://guides.test', ({ headers }) => {
        bookings.add(headers.get('idempotency-key'))
        return new Response('')
      })
      return { bookings, wallets: Object.fromEntries(riders.map((id) => [id, { cents: 1_000, points: 0 }])) }
    },
    async workload({ as, sleep, random, state: { wallets } }) {
      const day = async (rider: string, index: number) => {
        const [own, friend] = [wallets[rider], riders[(index + 1) % riders.length]]
        const call = (name: string, to: string, cents: number) =>
          as(rider).call(`rental ${name}`, { to, cents }, patiently)
        const refusal = (code: string) => (error) => assert.equal(error.code, code)
        for (const cents of [20, 35, 20, 95 - 10 * index]) {
          await call('topup', rider, cents)
          Object.assign(own, { cents: own.cents + cents, points: own.points + 1 })
          await sleep(random.integer(1_000))
        }
        await call('gift', friend, 40 + index)
        own.cents -= 40 + index
        wallets[friend].cents += 40 + index
        await call('gift', friend, 5_000).catch(refusal('wallet-empty'))
        const stand = as(rider).entity('station', 'north')
        const hold = () => stand.ask('hold', { bike: bikes[2 * index], rider }, patiently)
        await hold()
        await stand.ask('ride', bikes[2 * index], patiently)
        if (bug !== 'index') await hold().catch(refusal('bike-taken'))
        await call('tour', rider, index)
        await as(rider).entity('race', rider).ask('start', rider, patiently)
        await as(rider).entity('race', rider).ask('signal', { name: 'ready', id: 'ready' }, patiently)
        own.cents -= 7 + 11 + 13 + 11
      }
      await Promise.all(riders.map(day))
      await sleep(45_000)
    },
    async check({ node, state }) {
      for (const rider of riders)
        assert.deepEqual(await node.entity(wallet, rider).ask('read'), state.wallets[rider])
      const { free, holds } = await node.entity(station, 'north').ask('read')
      assert.deepEqual(free, ['bike2', 'bike4', 'bike6'])
      for (const { status } of holds.values()) assert.equal(status, 'riding')
      assert.equal((await node.entity(till, 'main').ask('read')).total, 105)
      assert.equal(state.bookings.size, 9)
    },
  }
  return { app, options }
}
