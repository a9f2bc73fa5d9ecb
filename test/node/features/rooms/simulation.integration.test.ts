import { expect, test } from 'vitest'
import { simulateApp } from 'troupe/testing'
import { app, hall } from './hall-app.ts'

test('under any faults, hooks pair up and a socket hears an unbroken part of what was committed', async () => {
  await simulateApp(app, {
    seeds: Number(process.env.TEST_RUNS ?? 4),
    from: Number(process.env.TEST_SEED ?? 1),
    shrinkMs: 5_000,
    setup: () => ({ streams: [], listener: undefined }),
    async workload({ as, sleep, random, state }) {
      const join = (user) => as(user).entity('hall', 'main').presence()
      const seats = ['u0', 'u1', 'u2'].map(join)
      for (let n = 0; n < 150; n++) {
        if ((state.listener?.readyState ?? 3) === 3) {
          const heard = []
          state.streams.push(heard)
          state.listener = as('listener').socket('/halls/main')
          state.listener.addEventListener('message', ({ data }) => heard.push(data))
        }
        const at = random.integer(3)
        seats[at].send('say', `line ${n}`)
        if (random.next() < 0.1) (seats[at].close(), (seats[at] = join(`u${at}`)))
        // A long pause passivates the room.
        await sleep(random.next() < 0.01 ? 6_000 : 100)
      }
    },
    async check({ node, state, as, sleep }) {
      const isListening = state.listener.readyState === 1
      state.listener.close()
      for (const user of ['u0', 'u1', 'u2']) as(user).close()
      await sleep(12_000)
      const { log, lines } = await node.entity(hall, 'main').ask('read')
      for (const entries of Map.groupBy(log, ([id]) => id).values())
        expect(entries.map(([, , what]) => `${what} `).join('')).toMatch(/^(connected (left|lost) )+$/)
      expect(new Set(lines).size).toBe(lines.length)
      for (const [first = 'welcome', ...heard] of state.streams)
        expect([first, ...heard]).toEqual([
          'welcome',
          ...lines.slice(lines.indexOf(heard[0])).slice(0, heard.length),
        ])
      if (isListening) expect(['welcome', lines.at(-1)]).toContain(state.streams.at(-1).at(-1))
    },
  })
})
