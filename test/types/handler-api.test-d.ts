// Types of resources, replies, streams and declared protocols.
import { expectTypeOf } from 'vitest'
import { defineActor, defineTypedActor } from '../../index.ts'
import type { Node, Ref, TaskDone } from '../../index.ts'

declare const node: Node

const store = defineActor('store', {
  state: (key: string) => ({ key }),
  resources: { cache: () => new Map<string, number>(), file: async (self) => ({ name: self.state.key }) },
  on: {
    size: (self) => self.resources.cache.size,
    name: (self) => self.resources.file.name,
    later: (self) => self.defer<number>(),
    async *count(_self, to: number) {
      yield to
    },
  },
  started(self) {
    // @ts-expect-error the reply has another type
    self.reply(self.defer<number>(), 'one')
  },
})
const front = defineActor('front', { on: { size: (self) => self.forward(self.entity(store, 'a'), 'size') } })

expectTypeOf(await node.entity(store, 'a').ask('name')).toEqualTypeOf<string>()
expectTypeOf(await node.entity(store, 'a').ask('later')).toEqualTypeOf<number>()
expectTypeOf(await node.lookup(front, 'front').ask('size')).toEqualTypeOf<number>()
expectTypeOf(await Array.fromAsync(node.entity(store, 'a').stream('count', 3))).toEqualTypeOf<number[]>()

interface Client {
  welcome(server: Ref<Server>): void
}
interface Server {
  join(client: Ref<Client>): number
  loaded(result: TaskDone<string>): void
  tick(by: number): void
  isOpen(): boolean
}

const server = defineTypedActor<Server, 'closed'>()('server', {
  state: () => ({ count: 0 }),
  resources: { names: (self) => [self.path] },
  on: {
    join(self, client) {
      client.tell('welcome', self.ref)
      self.after(1, 'tick', self.resources.names.length)
      self.task(async () => 'text', { done: 'loaded' })
      self.become('closed')
      // @ts-expect-error unknown message
      self.ref.tell('tock', 1)
      // @ts-expect-error wrong payload
      self.every(1, 'tick', 'one')
      // @ts-expect-error unknown behaviour
      self.become('open')
      // @ts-expect-error the message takes another result
      self.task(async () => 1, { done: 'loaded' })
      return ++self.state.count
    },
  },
  behaviours: { closed: { isOpen: () => false } },
})
const ref: Ref<Server> = await node.spawn(server)
expectTypeOf(await ref.ask('join', node.lookup<Client>('client'))).toEqualTypeOf<number>()
expectTypeOf(await node.lookup(server, 'server').ask('isOpen')).toEqualTypeOf<boolean>()
// @ts-expect-error a handler is missing
defineTypedActor<Client>()('client', { on: {} })
