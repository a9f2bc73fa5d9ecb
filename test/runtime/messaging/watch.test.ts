// Each watch produces exactly one down, with its cause.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { LocalRef } from '../../../runtime/messaging/ref.ts'
import { at, Family, gate } from '../../supervisors/tree/fixtures.ts'
import type { Ref } from 'troupe'

const temporary = { restart: 'temporary' } as const

/** Watches actors on request and records their exits. */
function listener(heard: string[], hook: (path: string) => unknown = () => undefined) {
  return defineActor('listener', {
    on: {
      watch: (self, ref: Ref) => self.watch(ref),
      unwatch: (self, ref: Ref) => self.unwatch(ref),
      async stopThenUnwatch(self, ref: Ref) {
        ref.stop()
        // The target has terminated by then, and its signal is queued behind this handler.
        await gate(`unwatch ${ref.path}`).promise
        self.unwatch(ref)
      },
      async stopThenFail(_self, ref: Ref) {
        ref.stop()
        await gate(`fail after ${ref.path}`).promise
        throw new Error('now')
      },
      fail() {
        throw new Error('now')
      },
      ping: () => heard.length,
    },
    down(_self, ref, exit) {
      heard.push(`${ref.path} ${exit.cause}`)
      return hook(ref.path) as void
    },
  })
}

describe('one down with its cause', () => {
  const ways: Record<string, (ref: Ref) => void> = {
    stopped: (ref) => ref.stop(),
    killed: (ref) => ref.kill(),
    failed: (ref) => ref.tell('fail', 'now'),
  }
  for (const [cause, end] of Object.entries(ways)) {
    test(`for exit cause ${cause}`, async () => {
      await using node = await startTestNode()
      const heard: string[] = []
      await node.spawn(new Family().member(), { name: 'ada', ...temporary })
      const ref = await node.spawn(listener(heard))
      ref.tell('watch', at(node, 'ada'))
      ref.tell('watch', at(node, 'ada'))
      await node.settle()
      end(at(node, 'ada'))
      await node.advance(60_000)
      expect(heard).toEqual([`ada ${cause}`])
    })

    test(`for an earlier exit with cause ${cause}`, async () => {
      await using node = await startTestNode()
      const heard: string[] = []
      await node.spawn(new Family().member(), { name: 'ada', ...temporary })
      const ada = at(node, 'ada')
      end(ada)
      await node.settle()
      const ref = await node.spawn(listener(heard))
      ref.tell('watch', ada)
      await node.settle()
      ref.tell('watch', ada)
      await node.settle()
      expect(heard).toEqual([`ada ${cause}`, `ada ${cause}`])
    })
  }

  test('for each watch of a nonexistent actor', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    const nobody = new LocalRef(node.runtime.host, undefined, 'nobody') as unknown as Ref
    const ref = await node.spawn(listener(heard))
    ref.tell('watch', nobody)
    await node.settle()
    const outside: string[] = []
    nobody.watch((exit) => outside.push(exit.cause))
    await node.settle()
    expect([heard, outside]).toEqual([['nobody never-existed'], ['never-existed']])
  })

  test('for each child of a killed parent', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    const family = new Family()
    const top = family.member({
      child: temporary,
      starts: (self) => void ['a', 'b'].forEach((name) => self.spawn(family.member(), name)),
    })
    await node.spawn(top, 't')
    const ref = await node.spawn(listener(heard))
    for (const path of ['t', 't/a', 't/b']) ref.tell('watch', at(node, path))
    await node.settle()
    at(node, 't').kill()
    await node.settle()
    expect(heard).toEqual(['t/b killed', 't/a killed', 't killed'])
  })
})

describe('no down', () => {
  test('after unwatch', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    await node.spawn(new Family().member(), 'ada')
    const ada = at(node, 'ada')
    const ref = await node.spawn(listener(heard))
    ref.tell('watch', ada)
    ref.tell('unwatch', ada)
    await node.settle()
    ada.stop()
    await node.settle()
    expect(heard).toEqual([])
    expect(node.runtime.cellAt('ada')).toBeUndefined()
  })

  test('after unwatch, even if already queued', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    await node.spawn(new Family().member(), 'ada')
    await node.spawn(new Family().member(), 'bob')
    const ref = await node.spawn(listener(heard))
    for (const path of ['ada', 'bob']) ref.tell('watch', at(node, path))
    const ada = at(node, 'ada')
    ref.tell('stopThenUnwatch', ada)
    await node.settle()
    at(node, 'bob').stop()
    await node.settle()
    expect(node.find('ada')).toBeUndefined()
    gate('unwatch ada').resolve()
    await node.settle()
    expect(heard).toEqual(['bob stopped'])
  })

  test('after unwatch of a nonexistent actor, even if already queued', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    const nobody = new LocalRef(node.runtime.host, undefined, 'nobody') as unknown as Ref
    const watcher = defineActor('watcher', {
      on: {
        both(self) {
          self.watch(nobody)
          self.unwatch(nobody)
        },
      },
      down: (_self, ref) => void heard.push(ref.path),
    })
    ;(await node.spawn(watcher)).tell('both')
    await node.settle()
    expect(heard).toEqual([])
  })

  test('after the watcher restarts, even if already queued', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    await node.spawn(new Family().member(), 'ada')
    const ref = await node.spawn(listener(heard))
    ref.tell('watch', at(node, 'ada'))
    ref.tell('stopThenFail', at(node, 'ada'))
    await node.settle()
    expect(node.find('ada')).toBeUndefined()
    gate('fail after ada').resolve()
    await node.settle()
    expect(await ref.ask('ping')).toBe(0)
  })

  test('after the watcher restarts', async () => {
    await using node = await startTestNode()
    const heard: string[] = []
    await node.spawn(new Family().member(), 'ada')
    const ref = await node.spawn(listener(heard))
    ref.tell('watch', at(node, 'ada'))
    await node.settle()
    at(node, 'ada').stop()
    ref.tell('fail')
    ref.kill()
    await node.settle()
    expect(heard.length).toBeLessThanOrEqual(1)
    expect(node.audit().differences).toEqual([])
  })
})

test('a watch does not carry over to a successor of the same name', async () => {
  await using node = await startTestNode()
  const heard: string[] = []
  const first = await node.spawn(new Family().member(), 'ada')
  const ref = await node.spawn(listener(heard))
  ref.tell('watch', at(node, 'ada'))
  await node.settle()
  first.stop()
  await node.settle()
  await node.spawn(new Family().member(), 'ada')
  expect(heard).toEqual(['ada stopped'])
  at(node, 'ada').kill()
  ref.tell('watch', first as unknown as Ref)
  await node.settle()
  at(node, 'ada').stop()
  await node.settle()
  expect(heard).toEqual(['ada stopped', 'ada stopped'])
})

test('an error in a down hook is supervised like any failure', async () => {
  await using node = await startTestNode()
  const heard: string[] = []
  await node.spawn(new Family().member(), 'ada')
  const hook = (): void => {
    throw new Error('no')
  }
  const ref = await node.spawn(listener(heard, hook), 'l')
  ref.tell('watch', at(node, 'ada'))
  await node.settle()
  at(node, 'ada').stop()
  await node.settle()
  expect(node.runtime.cellAt('l')?.extrasIfAny).toMatchObject({
    restarts: 1,
    lastFault: { code: 'hook-failed' },
  })
})

test('a Fault in a down hook emits an event without a restart', async () => {
  await using node = await startTestNode()
  await node.spawn(new Family().member(), 'ada')
  const gentle = defineActor('gentle', {
    on: { watch: (self, ref: Ref) => self.watch(ref), ping: () => 'pong' },
    async down() {
      const { Fault } = await import('troupe')
      throw new Fault('friend-missing', 'Cannot go on: ada has gone', { hint: 'Find another friend.' })
    },
  })
  const ref = await node.spawn(gentle, 'g')
  ref.tell('watch', at(node, 'ada'))
  await node.settle()
  at(node, 'ada').stop()
  expect(await ref.ask('ping')).toBe('pong')
  await node.settle()
  const events = node.runtime.host.events.recent().filter((event) => event.subject.path === 'g')
  expect(events.map((event) => event.kind)).toEqual(['spawned', 'hook-failed'])
})

test('an async down hook blocks messages and further downs', async () => {
  await using node = await startTestNode()
  const heard: string[] = []
  for (const name of ['ada', 'bob']) await node.spawn(new Family().member(), name)
  const ref = await node.spawn(
    listener(heard, (path) => (path === 'ada' ? gate('down-hook').promise : undefined)),
  )
  for (const name of ['ada', 'bob']) ref.tell('watch', at(node, name))
  await node.settle()
  at(node, 'ada').stop()
  await node.settle()
  at(node, 'bob').stop()
  const asked = ref.ask('ping')
  await node.settle()
  expect(heard).toEqual(['ada stopped'])
  gate('down-hook').resolve()
  expect(await asked).toBe(2)
})

test('a suspended actor processes downs but not messages', async () => {
  await using node = await startTestNode()
  const heard: string[] = []
  await node.spawn(new Family().member(), 'ada')
  const ref = await node.spawn(listener(heard), 'l')
  ref.tell('watch', at(node, 'ada'))
  await node.settle()
  const cell = node.runtime.cellAt('l')!
  node.operator.suspend(cell)
  const asked = ref.ask('ping')
  at(node, 'ada').stop()
  await node.settle()
  expect([heard.length, cell.waiting]).toEqual([1, 1])
  node.operator.resume(cell)
  expect(await asked).toBe(1)
})
