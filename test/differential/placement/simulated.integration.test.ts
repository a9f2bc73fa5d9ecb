import { describe, test } from 'vitest'
import { loadScript } from 'troupe/sandbox'
import { Venue } from '../../node/features/rooms/venue.ts'
import { expectConformance, load, reload } from './run.ts'

// Compiling the sandbox takes real time, which a simulated clock would not wait for.
await loadScript('')

/** The programs run on `a`, which is never disrupted. */
const disruptions = {
  'left alone': { differences: [] },
  'with moves and reloads': {
    differences: ['L4', 'L5'],
    async disrupt(venue, { roots, entities }, round) {
      const to = { node: round % 2 === 1 ? 'c' : 'b' }
      await Promise.all(roots.map((root) => venue.node('a').node.move(root, to)))
      await reload(entities)
    },
  },
  'with a rolling restart': {
    differences: ['L4'],
    async disrupt(venue, _, round, sleep) {
      const name = round % 2 === 1 ? 'b' : 'c'
      await venue.stop(name)
      await venue.begin(name, venue.nodeOptions)
      await sleep(8_000)
    },
  },
  'with crashes of a node that has entities': {
    differences: [],
    async disrupt(venue, _, __, sleep) {
      venue.kill('c')
      await sleep(5_000)
      await venue.begin('c', venue.nodeOptions)
      await sleep(8_000)
    },
  },
}

describe.each(['embedded', 'database'])('three simulated nodes, %s', (store) => {
  test.each(Object.entries(disruptions))('%s', async (_, { differences, disrupt }) => {
    await using venue = await Venue.open([], { store })
    venue.nodeOptions = { load, strict: false }
    await venue.startAll(['a', 'b', 'c'], venue.nodeOptions)
    await venue.advance(3_000)
    const sleep = (ms) => new Promise((resolve) => venue.clock.alarm(venue.clock.now() + ms, resolve))
    const placement = {
      node: venue.node('a').node,
      client: venue.user('admin').client,
      place: { node: 'b' },
      otherPlace: { node: 'a' },
      differences,
      sleep,
      gossipMs: 100,
      // The model of the database has no feed. These run on a real PostgreSQL instead.
      ...(store === 'database' && { except: /projection|view/ }),
      disrupt: (actors, round) => disrupt?.(venue, actors, round, sleep),
    }
    await venue.through(expectConformance(placement), 600_000)
  })
})
