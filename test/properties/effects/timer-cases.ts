// Pairs of timers with each kind of key, and the timers of start hooks, through a crash.
import { expect, test } from 'vitest'
import { defineApp, defineEntity, Fault } from 'troupe'
import type { OpenStore } from './store.ts'

export const periodMs = 300_000
export const wallet = { isFrozen: false }
export const plan: any = defineEntity('plan', {
  state: () => ({ billed: [] as string[] }),
  on: {
    set: (self: any, { how, item, key }) => self[how](periodMs, 'bill', item, key && { key }),
    cancel: (self, key: string) => self.cancel(key),
    bill(self: any, item: string) {
      if (wallet.isFrozen) throw new Fault('wallet-frozen', 'The wallet is frozen')
      self.state.billed.push(item)
      if (item === 'trial') self.every(periodMs, 'bill', 'paid')
    },
    billed: ({ state }) => [...new Set(state.billed)].toSorted(),
  },
})
export const apps = [defineApp({ name: 'plans', entities: [plan] })]
export const codeOf = (work) =>
  work.then(
    () => 'done',
    ({ code }) => code,
  )
export const kinds = ['after', 'every']

export function testTimers(open: OpenStore): void {
  test.each(
    kinds.flatMap((first) =>
      kinds.flatMap((second) => ['no', 'own', 'one'].map((keys) => [first, second, keys])),
    ),
  )('%s and then %s for another item, with %s keys', async (first, second, keys) => {
    const store = await open({ apps })
    const set = (how, item) =>
      store.node.entity(plan, 'ada').ask('set', { how, item, key: { own: item, one: 'bill' }[keys] })
    await set(first, 'phone')
    await store.crash()
    expect(await codeOf(set(second, 'television'))).toBe(keys === 'no' ? 'timer-invalid' : 'done')
    await store.node.advance(periodMs + 120_000)
    const billed = { no: ['phone'], own: ['phone', 'television'], one: ['television'] }[keys]
    expect(await store.node.entity(plan, 'ada').ask('billed')).toEqual(billed)
  })

  test.each([
    ['a periodic timer', { started: (self) => self.every(1_000, 'check') }, true],
    ['a timer from recovered', { recovered: (self) => self.after(150_000, 'check') }, true],
    [
      'a periodic timer, with creates',
      { creates: ['create'], started: (self) => self.every(1_000, 'check') },
      true,
    ],
    ['a timer that has fired', { started: (self) => self.after(1_000, 'check') }, false],
    [
      'durable: false',
      { started: (self) => self.every(1_000, 'check', undefined, { durable: false }) },
      false,
    ],
    ['transient', { transient: () => ({}), started: (self) => self.every(1_000, 'check') }, false],
  ])('an entity with data whose start hook has set %s', async (_, spec, startsAgain) => {
    const checked = new Set()
    const monitor: any = defineEntity('monitor', {
      state: (key) => ({ key, url: '' }),
      ...spec,
      on: {
        create: ({ state }) => void (state.url = 'x'),
        close: (self) => self.forget(),
        look() {},
        check: ({ state }) => void checked.add(state.key),
      },
    } as any)
    const store = await open({ apps: [defineApp({ name: 'monitors', entities: [monitor] })] })
    const ask = (key, name) => codeOf(store.node.entity(monitor, key).ask(name))
    await Promise.all([
      ask('kept', 'create'),
      ask('empty', 'look'),
      ask('closed', 'create'),
      ask('closed', 'close'),
    ])
    await store.node.advance(5_000)
    await store.crash()
    checked.clear()
    await store.node.advance(180_000)
    expect([...checked]).toEqual(startsAgain ? ['kept'] : [])
  })
}
