// A rule that asks the watched entity is checked before each delivery, without delaying it or causing more of them.
import { describe, expect, test } from 'vitest'
import { isShown } from '../../../../runtime/faults/text-mark.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Venue } from '../rooms/venue.ts'
import { job, time } from './guarded-app.ts'

describe.each([[['a']], [['a', 'b', 'c']]])('on the nodes %j', (names) => {
  async function watched(handler: string) {
    const venue = new Venue({ journal: 'disk' })
    await venue.startAll(names, { load: [new URL('guarded-app.ts', import.meta.url).pathname], threads: 0 })
    await venue.advance(3_000)
    time.sleep = (ms) => pause(venue.clock, ms)
    await venue.ask('write', 'public', `job/${handler}`)
    const [, second = 'a', third = 'a'] = venue.around(`job/${handler}`)
    const [ada, bo] = Object.entries({ ada: second, bo: third }).map(([id, name]) => {
      const [watch, notes] = [venue.user(id, [name]).client.entity('job', handler).watch(), new Set()]
      watch.subscribe(() => notes.add(watch.state.value?.note))
      return { watch, notes }
    })
    await venue.advance(500)
    return Object.assign(venue, { ada, bo, ref: venue.node(second).node.entity(job, handler) })
  }

  describe.each(['asks', 'reads', 'writes'])('with a handler that %s', (handler) => {
    test('a watcher follows the progress of a long mailbox', async () => {
      await using venue = await watched(handler)
      for (let step = 0; step < 10; step++) venue.ref.tell('step')
      await venue.advance(200)
      for (let done = 1; done <= 10; done++) {
        await venue.advance(400)
        expect(venue.ada.watch.state.value.done).toBeGreaterThanOrEqual(done - 2)
      }
    })

    test('a kicked member gets nothing that is written afterwards', async () => {
      await using venue = await watched(handler)
      for (const [name, payload] of [['step'], ['kick', 'bo'], ['write', 'secret'], ['step']])
        venue.ref.tell(name, payload)
      await venue.advance(1_500)
      expect(venue.ada.notes).toContain('secret')
      expect([...venue.bo.notes].filter(Boolean)).toEqual(['public'])
      expect(venue.bo.watch.state.error.code).toBe('access-denied')
    })
  })

  test("a rule's writes are delivered, and cause no further writes", async () => {
    await using venue = await watched('writes')
    const before = venue.ada.watch.state.value.visits
    await venue.advance(10_000)
    const seen = venue.ada.watch.state.value.visits
    expect(await venue.through(venue.ref.ask('visits'))).toBe(seen)
    // Each of the two watchers has a periodic check every 2.5 s.
    expect(seen - before).toBeLessThanOrEqual(8)
  })

  test("the mark of an app's own fault reaches its caller", async () => {
    await using venue = await watched('asks')
    const fault = await venue.through(venue.ref.ask('refuse').catch((error) => error))
    expect([fault.code, isShown(fault)]).toEqual(['ticket-exists', true])
  })
})
