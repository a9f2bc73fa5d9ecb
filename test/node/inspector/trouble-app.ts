// An app with a hung entity, a backlog and a crash loop.
import { defineActor, defineApp, defineEntity } from 'troupe'

export const twin = defineEntity('twin', {
  stuckMs: 1_000,
  state: () => ({}),
  on: { probe: () => new Promise(() => {}), read: () => 1 },
})

export const printer = defineActor('printer', {
  on: {
    print: (self) =>
      new Promise<void>(
        (resolve) =>
          void (self.ref as any).host.clock.alarm((self.ref as any).host.clock.now() + 100, resolve),
      ),
  },
})

export const poller = defineActor('poller', {
  child: { backoff: { minMs: 200, maxMs: 1_000 } },
  started: (self) => void self.after(50, 'poll'),
  on: {
    poll() {
      throw new Error('The feed is down')
    },
  },
})

export const app = defineApp({ name: 'trouble', entities: [twin], singletons: { printer, poller } })
