// An app whose second release, which WALLET_RELEASE selects, raises its type's version and stores cents.
import { defineApp, defineEntity, defineRead } from 'troupe'
import { z } from 'zod'

const unit = process.env['WALLET_RELEASE'] === '2' ? 100 : 1

const wallet = defineEntity('wallet', {
  state: () => ({ balance: 0 }),
  ...(unit > 1 && { version: 2, upgrade: ({ balance }: any) => ({ balance: balance * unit }) }),
  on: { add: ({ state }, amount: number) => void (state.balance += amount * unit) },
})

export const app = defineApp({
  name: 'wallets',
  entities: [wallet],
  commands: [
    defineRead({
      name: 'balance',
      role: 'public',
      input: z.object({ key: z.string() }),
      http: { method: 'GET', path: '/wallets/:key' },
      run: async ({ key }, { get }) => (await get(wallet, key))!.balance / unit,
    }),
    defineRead({
      name: 'total',
      role: 'admin',
      run: (_, { sql }) => sql`select sum(balance) / ${unit} as total from wallet`,
    }),
  ],
})
