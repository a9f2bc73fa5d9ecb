import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { simulatedStore, storeKinds } from '../../properties/releases/stores.ts'

const [coupon, coupons] = ['coupon', 'coupons'].map((name) =>
  defineEntity(name, { state: () => ({ uses: 0 }), on: { use: ({ state }) => ++state.uses } }),
)
const promo = defineWorkflow('promo', (flow) => flow.sleep('a day', 86_400_000))
const appOf = (...entities) => defineApp({ name: 'shop', entities })

test.each(storeKinds)('on %s, erases a type without its definition, and a workflow with it', async (kind) => {
  await using store = simulatedStore(kind, 1)
  const ask = (type, key, name = 'use') =>
    store.through(store.nodes()[0].entity(type, key).ask(name, undefined, { retry: true }))
  const erase = (actor, more) =>
    store.through(
      store
        .nodes()
        .at(-1)
        .apps.call('erase', { actor, all: true, ...more }),
    )
  const keys = Array.from({ length: 9 }, (_, n) => `key ${n}`)
  await store.deploy(appOf(coupon, coupons, promo))
  for (const key of keys) await ask(coupon, key)
  await ask(coupons, 'kept')
  await ask(promo, 'open', 'start')

  await store.deploy(appOf(coupons, promo))
  expect(await erase('coupon')).toMatchObject({ entities: { count: 9, isDryRun: true } })
  await expect(erase('coupon', { expect: 8 })).rejects.toMatchObject({ code: 'delete-conflict' })
  await expect(erase('identity')).rejects.toMatchObject({ code: 'argument-invalid' })
  for (const [type, count] of [
    ['coupon', 9],
    ['promo', 1],
  ]) {
    expect(await erase(type, { expect: count })).toMatchObject({ isComplete: true })
    expect(await erase(type)).toMatchObject({ entities: { count: 0 } })
  }
  for (const node of store.nodes()) expect(node.audit().deadLetters).not.toHaveProperty('handler-abandoned')

  await store.deploy(appOf(coupon, coupons))
  expect([await ask(coupons, 'kept'), ...(await Array.fromAsync(keys, (key) => ask(coupon, key)))]).toEqual([
    2,
    ...keys.map(() => 1),
  ])
})
