// Changes of a state, each with the verdict of a plain model: the place that is refused, or none.
import { defineEntity } from 'troupe'
import { findSharedObjects } from '../../../runtime/durable/state/shared-objects.ts'

class Money {
  cents = 1
}
const hidden = (target, key) => Object.defineProperty(target, key, { value: 1 })
const getter = (target, key) =>
  Object.defineProperty(target, key, { get: () => 1, enumerable: true, configurable: true })
const nested = (levels) => (levels === 0 ? 1 : [nested(levels - 1)])

/** Where a value can be put. */
const places = {
  'state.loose': (state, value) => (state.loose = value),
  'state.list[1]': (state, value) => (state.list[1] = value),
  'state.list[0].inner': (state, value) => (state.list[0].inner = value),
  'state.map.values()[0]': (state, value) => state.map.set('a', value),
}

/** Other ways in which code reaches the place of a value. */
const routes: Record<string, [place: string, put: (state, value) => unknown]> = {
  'a new object, afterwards': [
    'state.loose.inner',
    (state, value) => {
      const made: any = {}
      state.loose = made
      made.inner = value
    },
  ],
  'an item that has moved': [
    'state.loose[0].inner',
    (state, value) => ((state.loose = state.list.splice(0, 1))[0].inner = value),
  ],
  'a found item': [
    'state.list[1].inner',
    ({ list }, value) => (list.find(({ id }) => id === 2).inner = value),
  ],
  'the front of a list': ['state.list[1]', ({ list }, value) => list.unshift(0, value)],
  'a clone': [
    'state.record.inner',
    (state, value) => (state.record = { ...structuredClone(state.record), inner: value }),
  ],
  'an iterated member of the map': [
    'state.map.values()[1].inner',
    ({ map }, value) => {
      map.set('b', {})
      ;[...map.values()][1].inner = value
    },
  ],
}

const refusedValues = {
  'half a character': () => '🌻'.slice(0, 1),
  symbol: () => Symbol('odd'),
  function: () => () => 1,
  instance: () => new Money(),
  'regular expression': () => /a/,
  proxy: () => new Proxy({}, {}),
  'subclass of a list': () => new (class extends Array {})(),
  'match of a text': () => /a/.exec('a'),
  'list with a length only': () => Object.assign([], { length: 3 }),
  'too deep': () => nested(64),
}

const storedValues = {
  undefined: () => undefined,
  'minus zero': () => -0,
  NaN: () => Number.NaN,
  'large bigint': () => 2n ** 70n,
  emoji: () => '🌻',
  'byte order mark': () => '\uFEFF and a text that is long enough',
  bytes: () => Uint8Array.of(1, 2),
  'Map with an object as its key': () => new Map([[{ id: 1 }, new Set([new Date(5)])]]),
  'odd keys': () => JSON.parse('{"__proto__":1,"__keys__":2,"$date":3}'),
  deep: () => nested(58),
  'object without a prototype': () => Object.groupBy([1, 2], (number) => `group ${number}`),
  'invalid date': () => new Date(Number.NaN),
}

/** A change without a `place` is stored. */
export const changes: Record<string, { make(state: any): unknown; place?: string }> = {
  'index -1': { make: ({ list }) => (list[-1] = { id: 9 }), place: 'state.list[-1]' },
  'index 1.5': { make: ({ list }) => (list[1.5] = 1), place: 'state.list[1.5]' },
  'far index': { make: ({ list }) => (list[4e9] = 1), place: 'state.list' },
  'index after a gap': { make: ({ list }) => (list[5] = 1), place: 'state.list[5]' },
  hole: { make: ({ list }) => Reflect.deleteProperty(list, 0), place: 'state.list[1]' },
  'hole at the end': { make: ({ list }) => list.length++, place: 'state.list' },
  'hole in the place of undefined': {
    make: ({ gaps }) => Reflect.deleteProperty(gaps, 0),
    place: 'state.gaps',
  },
  'key with half a character': { make: ({ record }) => (record['\uD800'] = 1), place: 'state.record' },
  'member with half a character': { make: ({ set }) => set.add('\uD800'), place: 'state.set.values()[1]' },
  cycle: { make: (state) => (state.record.up = state), place: 'state.record.up' },
  'getter for a field': { make: ({ record }) => getter(record, 'one'), place: 'state.record.one' },
  'getter for an item': { make: ({ gaps }) => getter(gaps, 0), place: 'state.gaps[0]' },
  'other prototype': {
    make: ({ record }) => Object.setPrototypeOf(record, Money.prototype),
    place: 'state.record',
  },
  sort: { make: ({ list }) => list.reverse() },
  'one object twice': { make: (state) => (state.loose = state.record) },
  'removed field': { make: (state) => delete state.record.one },
  'moved date': { make: ({ date }) => date.setTime(9) },
}
for (const field of ['list', 'map', 'set', 'date', 'bytes', 'record']) {
  const place = `state.${field}`
  if (field !== 'record')
    changes[`property of the ${field}`] = { make: (state) => (state[field].extra = 1), place }
  if (field !== 'bytes')
    changes[`hidden property of the ${field}`] = { make: (state) => hidden(state[field], 'extra'), place }
  changes[`symbol of the ${field}`] = { make: (state) => (state[field][Symbol('odd')] = 1), place }
}
for (const [place, put] of Object.entries(places)) {
  for (const [name, value] of Object.entries(refusedValues))
    changes[`${name} in ${place}`] = { make: (state) => put(state, value()), place }
  for (const [name, value] of Object.entries(storedValues))
    changes[`${name} in ${place}`] = { make: (state) => put(state, value()) }
}

for (const [route, [place, put]] of Object.entries(routes)) {
  changes[`instance in ${route}`] = { make: (state) => put(state, new Money()), place }
  changes[`emoji in ${route}`] = { make: (state) => put(state, '🌻') }
}

/** The other fields decide which of the codec's paths a state takes, and its size whether it gets patches. */
export const kinds = ['small plain', 'small special', 'large plain', 'large special']

export function stateOf(kind: string): any {
  const rows = Array.from({ length: kind.startsWith('large') ? 80 : 0 }, (_, id) => ({
    id,
    text: `The row with the number ${id}`,
  }))
  const special = { map: new Map([['a', 1]]), set: new Set([1]), date: new Date(0), bytes: Uint8Array.of(7) }
  const plain = { count: 0, list: [{ id: 1 }, { id: 2 }], gaps: [undefined], record: { one: 1 }, rows }
  return kind.endsWith('special') ? { ...plain, ...special } : plain
}

export function changesOf(kind: string): string[] {
  return Object.keys(changes).filter(
    (name) => kind.endsWith('special') || !/(the|state\.) ?(map|set|date|bytes)|member|moved date/.test(name),
  )
}

/** A reply does not say which of its objects lack a prototype, or are one object, so this lists them beside it. */
export function described(state: any) {
  return { state: structuredClone(state), shared: findSharedObjects(state) }
}

const spec = {
  state: () => ({}) as any,
  readOnly: ['show'] as const,
  on: {
    open: (self, kind: string) => void (self.state = stateOf(kind)),
    count: ({ state }) => void state.count++,
    change: ({ state }, name: string) => void (state.count++, changes[name].make(state)),
    plain: ({ state }) => state,
    show: ({ state }) => state,
    get: ({ state }) => described(state),
  },
}

export const holder: any = defineEntity('holder', spec)

export const viewed: any = defineEntity('holder', {
  ...spec,
  view: (state) => state,
  on: { ...spec.on, reopen: (self, kind: string) => void (self.state = { ...stateOf(kind), count: -1 }) },
})

/** Makes the change that the state's `next` names. */
export const upgraded: any = defineEntity('holder', {
  ...spec,
  version: 2,
  upgrade: (old) => (changes[old.next].make(old), old),
})

export const planned: any = defineEntity('holder', {
  ...spec,
  on: { ...spec.on, plan: ({ state }, name: string) => void (state.next = name) },
})

/** Its handler `change` makes the change directly, and the others make it in an event. */
export const logged: any = defineEntity('logged', {
  state: () => ({}) as any,
  events: {
    opened: (_, kind: string) => stateOf(kind),
    counted: (state) => void state.count++,
    changed: (state, name: string) => void changes[name].make(state),
    replaced(state, name: string) {
      const next = { ...state }
      changes[name].make(next)
      return next
    },
  },
  on: {
    open: (self, kind: string) => self.persist('opened', kind),
    change(self, { name, events }) {
      const { state } = self
      for (let at = 0; at < events; at++) void self.persist('counted')
      if (name !== undefined) changes[name].make(state)
      if (events > 0) void self.persist('counted')
    },
    apply: (self, name: string) => self.persistAll([['counted'], ['changed', name]]),
    replace: (self, name: string) => self.persistAll([['counted'], ['replaced', name]]),
    readAndApply: (self, name: string) =>
      self.state.count >= 0 && self.persistAll([['counted'], ['changed', name]]),
    get: ({ state }) => described(state),
  },
})
