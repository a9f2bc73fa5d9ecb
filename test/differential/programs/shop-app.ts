// An app whose second release upcasts an event that has one object twice, which works only with its pinned compatibility.
import { defineApp, defineEntity } from 'troupe'

export const order = defineEntity('order', {
  state: () => ({ carrier: null }),
  events: { placed: (state, { routes, address }) => void (state.carrier = routes.get(address).carrier) },
  on: {
    place(self) {
      const address = { city: 'Bern' }
      self.persist('placed', { address, routes: new Map([[address, { carrier: 'rail' }]]) })
    },
  },
  ...(process.env['SHOP_RELEASE'] === '2' && {
    eventVersions: { placed: 2 },
    upcast: ({ name, payload }) => ({ name, payload: { ...payload, isGift: false } }),
  }),
})

export const app = defineApp({ name: 'shop', compatibility: '0.6', entities: [order] })
