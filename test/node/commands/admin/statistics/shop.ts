// An actor that can end a request in every way.
import { Fault, defineActor } from 'troupe'

function act(how: string): unknown {
  if (how === 'refuse') throw new Fault('sold-out', 'Sold out', { hint: 'Wait.' })
  if (how === 'throw') throw new Error('broken')
  return how === 'hang' ? new Promise(() => {}) : how
}

export const shop = defineActor('shop', {
  on: {
    plain: (_, how: string) => act(how),
    deferred: (self, how: string) =>
      self.task(() => act(how), { done: 'done', failed: 'failed', context: self.defer() }),
    done: (self, { context }: any) => self.reply(context, 'ok'),
    failed: (self, { context, fault }: any) => self.reject(context, fault),
    async *items(_, how: string) {
      yield 1
      yield await act(how)
    },
  },
})
