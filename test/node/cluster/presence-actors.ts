// The actors of presence.test.ts, which the nodes of a cluster load.
import { defineActor, defineEntity } from 'troupe'

export const user = defineEntity('user', {
  state: () => ({}),
  on: { subscribe: (self) => self.node.groups.join('news', self.ref) },
})

export const gateway = defineActor('gateway', {
  on: {
    async opened(self, name: string) {
      await self.entity(user, name).ask('subscribe')
      await self.node.groups.join('online', self.entity(user, name))
    },
    closed: (self, name: string) => self.node.groups.leave('online', self.entity(user, name)),
  },
})
