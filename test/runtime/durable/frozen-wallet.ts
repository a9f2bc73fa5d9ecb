// A shop that refunds to a wallet, which refuses until it is opened. Worker threads load this module.
import { defineEntity, Fault } from 'troupe'

export const wallet: any = defineEntity('wallet', {
  state: () => ({ balance: 0, isOpen: false }),
  on: {
    open: ({ state }) => void (state.isOpen = true),
    credit({ state }, amount: number) {
      if (!state.isOpen) throw new Fault('wallet-frozen', 'This wallet is frozen')
      state.balance += amount
    },
    balance: ({ state }) => state.balance,
  },
})

export const shop: any = defineEntity('shop', {
  state: () => ({}),
  on: {
    refund: (self: any, user: string) => self.entity(wallet, user).tell('credit', 30, { reliable: true }),
  },
})
