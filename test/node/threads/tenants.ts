// Actor definitions that tests load on all threads.
import { defineActor, Fault } from 'troupe'
import type { Exit, Ref } from 'troupe'

const doors = new Map<string, PromiseWithResolvers<void>>()

function door(name: string): PromiseWithResolvers<void> {
  const known = doors.get(name) ?? Promise.withResolvers<void>()
  doors.set(name, known)
  return known
}

function held(name: string): Promise<void> {
  return door(name).promise
}

/** Releases the blocked handlers. */
export function letGo(name: string): void {
  door(name).resolve()
}

/** A child actor. */
export const lodger = defineActor('lodger', { on: { ping: () => 'pong' } })

/** Stores and returns received values. */
export const tenant = defineActor('tenant', {
  state: () => ({ notes: [] as unknown[] }),
  on: {
    note(self, payload: unknown) {
      self.state.notes.push(payload)
    },
    notes: (self) => self.state.notes,
    tellOn(_self, { to, count }: { to: Ref; count: number }) {
      for (let number = 0; number < count; number++) to.tell('note', number)
    },
    /** Sends now and again after a delay. */
    tellTwice(self, { to, afterMs }: { to: Ref; afterMs: number }) {
      to.tell('note', 'first')
      self.after(afterMs, 'tellLast', to)
    },
    tellLast(_self, to: Ref) {
      to.tell('note', 'last')
    },
    /** Sends one more message, replies and stops. */
    leave(self, to: Ref) {
      to.tell('note', 'farewell')
      self.stop()
      return 'bye'
    },
    async raise(self, name: string) {
      return await self.spawn(lodger, name)
    },
    watch(self, other: Ref) {
      self.watch(other)
    },
    /** Blocks until the test releases it. */
    async hold(_self, until: string) {
      await held(until)
    },
  },
  down(self, { path }: Ref, exit: Exit) {
    self.state.notes.push({ path, cause: exit.cause })
  },
})

/** Cannot move. */
export const settler = defineActor('settler', { moves: false, on: { ping: () => 'pong' } })

/** Has unserializable state. */
export const keeper = defineActor('keeper', {
  state: () => ({ open: () => 'door' }),
  on: { ping: () => 'pong' },
})

/** Has state that throws when read. */
export const trapper = defineActor('trapper', {
  state: () => ({
    get trap(): string {
      throw new Error('snap')
    },
  }),
  on: { ping: () => 'pong' },
})

/** Never starts. */
export const stillborn = defineActor('stillborn', {
  state: () => {
    throw new Error('no state')
  },
  on: {},
})

/** Queued start failures; starts succeed once it is empty. */
export const moods: string[] = []

export const fickle = defineActor('fickle', {
  started() {
    const mood = moods.shift()
    if (mood !== undefined) throw new Error(mood)
  },
  on: { ping: () => 'pong' },
})

/** Likewise, but fails after placement. */
export const hesitant = defineActor('hesitant', {
  async started() {
    await Promise.resolve()
    const mood = moods.shift()
    // Mimics an ask to a lost thread.
    if (mood === 'thread-lost') throw new Fault(mood, 'Cannot ask: thread 9 was lost', { hint: 'Ask again.' })
    if (mood !== undefined) throw new Error(mood)
  },
  on: { ping: () => 'pong' },
})

/** Stops and fails before its placement is reported. */
export const quitter = defineActor('quitter', {
  started(self) {
    const mood = moods.shift()
    if (mood === undefined) return
    self.stop()
    throw new Error(mood)
  },
  on: { ping: () => 'pong' },
})

/** Durable, and writes down each of its starts. */
export const diarist = defineActor('diarist', {
  state: () => ({ starts: 0 }),
  events: {
    began(state) {
      state.starts++
    },
  },
  async started(self) {
    await self.persist('began')
  },
  on: { starts: (self) => self.state.starts },
})

/** Its start never ends. */
export const slowStarter = defineActor('slow-starter', {
  async started() {
    await new Promise(() => undefined)
  },
  on: {},
})
