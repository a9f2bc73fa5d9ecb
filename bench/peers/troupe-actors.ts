// The actors of the `peers` suite. They use only the public API and default options.
import { defineActor } from 'troupe'
import { concurrentRateOf, expectEqual, rateOf } from './job.ts'
import { payloadFactory } from './payload.ts'
import type { Ref, RefOf, ReplyId } from 'troupe'
import type { Note } from '../journal/note.ts'
import type { Job } from './job.ts'

export const sink = defineActor('sink', {
  state: () => ({ count: 0 }),
  on: {
    sync(self, _payload: unknown) {
      return ++self.state.count
    },
    async async(self, _payload: unknown) {
      return ++self.state.count
    },
    async await(self, _payload: unknown) {
      await Promise.resolve()
      return ++self.state.count
    },
    /** Returns the number of messages since the last `take`. */
    take({ state }) {
      const { count } = state
      state.count = 0
      return count
    },
  },
})

type SinkJob = { readonly job: Job; readonly to: RefOf<typeof sink> }

function messageOf({ handler }: Job): 'sync' | 'async' | 'await' {
  return handler === 'durable' ? 'sync' : handler
}

/** Sends from its own thread and measures there. */
export const source = defineActor('source', {
  on: {
    async tell(_self, { job, to }: SinkJob) {
      const make = payloadFactory(job.payload)
      const name = messageOf(job)
      return await rateOf(async () => {
        for (let index = 0; index < job.width; index++) to.tell(name, make(index))
        expectEqual(await to.ask('take'), job.width)
        return job.width
      })
    },
    async offer(_self, { job, to }: SinkJob) {
      const make = payloadFactory(job.payload)
      const name = messageOf(job)
      return await rateOf(async () => {
        for (let index = 0; index < job.width; index++) await to.offer(name, make(index))
        expectEqual(await to.ask('take'), job.width)
        return job.width
      })
    },
    async ask(_self, { job, to }: SinkJob) {
      const make = payloadFactory(job.payload)
      const name = messageOf(job)
      const rate = await concurrentRateOf(job.width, (_caller, index) => to.ask(name, make(index)))
      await to.ask('take')
      return rate
    },
  },
})

type RelayProtocol = { pass(hops: number): void }
type FinishProtocol = { finished(): void }

/** Passes a token to each of its neighbours in turn, until the token has no hops left. */
export const relay = defineActor('relay', {
  state: () => ({
    neighbours: [] as readonly Ref<RelayProtocol>[],
    next: 0,
    starter: undefined as Ref<FinishProtocol> | undefined,
  }),
  on: {
    connect({ state }, to: { neighbours: readonly Ref<RelayProtocol>[]; starter: Ref<FinishProtocol> }) {
      state.neighbours = to.neighbours
      state.starter = to.starter
    },
    pass({ state }, hops: number) {
      if (hops === 0) state.starter?.tell('finished')
      else state.neighbours[state.next++ % state.neighbours.length]?.tell('pass', hops - 1)
    },
  },
})

const worker = defineActor('worker', {
  on: {
    work(self, starter: Ref<FinishProtocol>) {
      starter.tell('finished')
      self.stop()
    },
  },
})

/** Starts tokens or children, and replies when all have finished. */
export const starter = defineActor('starter', {
  state: () => ({ left: 0, reply: undefined as ReplyId<void> | undefined }),
  on: {
    pass(self, { first, hops }: { first: readonly Ref<RelayProtocol>[]; hops: number }) {
      self.state.left = first.length
      self.state.reply = self.defer<void>()
      for (const one of first) one.tell('pass', hops)
    },
    spawn(self, count: number) {
      self.state.left = count
      self.state.reply = self.defer<void>()
      for (let index = 0; index < count; index++) self.spawn(worker).tell('work', self.ref)
    },
    /** Spawns children that stay idle. */
    fill(self, count: number) {
      for (let index = 0; index < count; index++) self.spawn(sink).tell('sync', index)
    },
    size: (self) => self.children.length,
    finished(self) {
      if (--self.state.left === 0 && self.state.reply !== undefined) self.reply(self.state.reply, undefined)
    },
  },
})

export const notebook = defineActor('notebook', {
  state: () => ({ count: 0 }),
  events: {
    noted(state, _note: Note) {
      state.count++
    },
  },
  on: {
    async note(self, note: Note) {
      await self.persist('noted', note)
    },
    take: (self) => self.state.count,
  },
})
