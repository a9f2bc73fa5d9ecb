// Generated changes of a large state. An entity and a plain model run the same ones, from the same seed.
import { isRef } from '../../../runtime/messaging/ref.ts'

type Dice = (below: number) => number
export type State = ReturnType<typeof initial>

export function dice(seed: number): Dice {
  let value = seed
  return (below) => ((value = (Math.imul(value, 1_103_515_245) + 12_345) >>> 0) >>> 8) % below
}

const item = (id: number): any => ({ id, text: `item ${id}`, n: 0, tags: [`t${id % 3}`], at: new Date(id) })

export function initial() {
  const all = (): [string, any][] => Array.from({ length: 40 }, (_, id) => [`k${id}`, item(id)])
  return {
    n: 0,
    list: all().map(([, one]) => one),
    map: new Map<unknown, any>(all()),
    byId: Object.fromEntries(all()),
    numbers: Array.from({ length: 60 }, (_, at) => at % 7),
    set: new Set<unknown>(Array.from({ length: 30 }, (_, at) => at)),
    text: 'a😀b'.repeat(100),
    bytes: new Uint8Array(8),
    refs: new Set<unknown>(),
    picked: null as any,
    optional: 1 as number | undefined,
  }
}

const any = (list: any[], r: Dice): any => list[r(list.length)]
const odd = [Number.NaN, -0, undefined, null, 2n ** 70n, '\uFEFFmarked', [[]], {}]

const changes: ((s: State, r: Dice, ref: (key: string) => unknown) => unknown)[] = [
  (s, r) => any(s.list, r).n++,
  (s, r) => s.list.push(item(r(999))),
  (s, r) => (s.list.shift(), s.list.push(item(r(999)))),
  (s, r) => s.list.unshift(item(r(999))),
  (s, r) => s.list.length > 20 && s.list.splice(r(s.list.length), 1),
  (s) => (s.list = s.list.toSorted((a, b) => a.n - b.n || b.id - a.id)),
  (s) => (s.list = s.list.toReversed()),
  (s, r) => (s.list = s.list.map((one) => (r(20) === 0 ? { ...one, n: one.n + 1 } : one))),
  (s) => (s.list = s.list.map((one) => ({ ...one }))),
  (s, r) => any(s.list, r).tags.push('x'),
  (s, r) => (any(s.list, r).extra = structuredClone(any(odd, r))),
  (s, r) => delete any(s.list, r).text,
  (s, r) => any(s.list, r).at.setTime(r(999)),
  (s, r, ref) => (any(s.list, r).friend = ref(`friend${r(3)}`)),
  (s, r, ref) => s.refs.add(ref(`friend${r(9)}`)),
  (s, r) => s.map.set(r(9) === 0 ? any([Number.NaN, 1, null, true], r) : `k${r(60)}`, item(r(999))),
  (s, r) => s.map.delete(`k${r(60)}`),
  (s, r) => {
    const key = `k${r(60)}`
    const one = s.map.get(key)
    if (s.map.delete(key)) s.map.set(key, one).get(key).n++
  },
  (s, r) => (s.byId[r(2) === 0 ? `k${r(60)}` : r(30)] = item(r(999))),
  (s, r) => delete s.byId[r(2) === 0 ? `k${r(60)}` : r(30)],
  (s, r) => any(Object.values(s.byId), r).n++,
  (s, r) => s.numbers.splice(r(s.numbers.length), r(2), r(9)),
  (s, r) => s.numbers[r(s.numbers.length)]++,
  (s, r) => (r(2) === 0 ? s.set.add(r(40)) : s.set.delete(r(40))),
  (s, r) => s.set.delete(r(40)) && s.set.add(r(40)),
  (s, r) =>
    (s.text = Array.from(s.text)
      .toSpliced(r(300), r(2), any(['😁', '😀', 'c'], r))
      .join('')),
  (s, r) => (s.bytes[r(8)] = r(256)),
  (s, r) => s.list.length > 20 && s.map.set(`m${r(9)}`, s.list.pop()),
  (s, r) => (r(2) === 0 ? delete s.optional : (s.optional = r(9))),
  (s, r) =>
    r(4) === 0 && (s.picked = any([any(s.list, r), any(s.list, r).at, any(s.list, r).tags, s.bytes], r)),
  (s, r) => r(9) === 0 && (s.picked = Object.assign(Object.create(null), { n: 1 })),
  (s, r) => r(9) === 0 && s.list.push(any(s.list, r)),
  (s) => (s.picked = null),
  (s) => (
    (s.picked = null),
    (s.list = s.list.map((one) => ({ ...one, tags: [...one.tags], at: new Date(one.at), extra: 0 })))
  ),
  (s) => (s.list = [...new Set(s.list)]),
  (s) => s.n++,
  () => {},
]

/** @returns whether the message is accepted */
export function change(state: State, seed: number, ref: (key: string) => unknown): boolean {
  const r = dice(seed)
  for (let count = 1 + r(3); count > 0; count--) any(changes, r)(state, r, ref)
  return r(10) > 0
}

/** Shows the order of keys, each prototype, and which objects are one. A model has functions in place of refs. */
export function textOf(root: unknown): string {
  const numbers = new Map<object, number>()
  const text = (value: any): string => {
    if (typeof value === 'function' || isRef(value)) return `<${value.path}>`
    if (typeof value !== 'object' || value === null)
      return `${typeof value} ${Object.is(value, -0) ? '-0' : String(value)}`
    if (numbers.has(value)) return `#${numbers.get(value)}`
    numbers.set(value, numbers.size)
    if (value instanceof Date) return value.toISOString()
    const entries = value.entries === undefined ? Object.entries(value) : [...value.entries()]
    const kind = value instanceof Uint8Array ? 'bytes' : value.constructor?.name
    return `${kind}(${entries.map(([key, member]) => `${text(key)}: ${text(member)}`).join(', ')})`
  }
  return text(root)
}

const modelRefs = new Map<string, unknown>()

export function modelRef(key: string): unknown {
  if (!modelRefs.has(key))
    modelRefs.set(
      key,
      Object.assign(() => {}, { path: `box/${key}` }),
    )
  return modelRefs.get(key)
}
