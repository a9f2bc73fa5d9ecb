// A copy that skips the codec equals what the codec gives, or fails as the codec does.
import { inspect } from 'node:util'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { BodyCodec } from '../../node/journal/commit-codec.ts'
import { decodeKey, entityPath } from '../../runtime/contracts/entity-key.ts'
import { copyIfPlain } from '../../transports/codec/plain.ts'
import { createRoundTrip } from '../../transports/codec/round-trip.ts'
import { attempt, LaneCodec, send } from '../transports/codec/round-trip.ts'

const key = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.constantFrom('a', 'b', 'z', '', '0', '7', '-1', 'toJSON', 'length', 'toString'),
  },
  { weight: 3, arbitrary: fc.string({ unit: 'grapheme', maxLength: 3 }) },
  fc.constantFrom('__proto__', 'constructor', '__keys__', '\ud800', '\ufeffa'),
)
const common = fc.oneof(
  fc.constantFrom(undefined, null, true, false, Number.NaN, Infinity, 2 ** 32, -(2 ** 53), 0n, '\ufeffa'),
  fc.integer(),
  fc.double(),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc.string({ unit: 'grapheme' }),
)
const rare = fc.oneof(
  fc.constantFrom(-0, 2n ** 63n, '\ud800', `\ufeff${'a'.repeat(80)}`, Symbol('value'), () => {}),
  fc.date(),
  fc.uint8Array(),
)

function refuse(): never {
  throw new Error('A getter has failed')
}
const define = (name: PropertyKey, descriptor: PropertyDescriptor) => (made: object) =>
  Object.defineProperty(made, name, descriptor)
const oddities: Record<string, (made: object) => object> = {
  symbol: define(Symbol('key'), { value: { a: 1 }, enumerable: true }),
  hidden: define('hidden', { value: 1 }),
  getter: define('getter', { get: () => ({ a: [1] }), enumerable: true }),
  failingGetter: define('getter', { get: refuse, enumerable: true }),
  map: define('map', { value: 1, enumerable: true }),
  noPrototype: (made) => Object.setPrototypeOf(made, null),
  frozen: Object.freeze,
  proxy: (made) => new Proxy(made, {}),
  hole: (made) => (Reflect.deleteProperty(made, 0), made),
  twice: (made) => [made, made],
  deep: (made) => Array.from({ length: 62 }).reduce<object>((inner) => [inner], made),
}
const oddity = fc.option(fc.constantFrom(...Object.keys(oddities)), { freq: 2 })
const { container } = fc.letrec((tie) => ({
  value: fc.oneof({ maxDepth: 3 }, { weight: 20, arbitrary: common }, rare, {
    weight: 8,
    arbitrary: tie('container'),
  }),
  container: fc
    .tuple(
      fc.oneof(
        fc.array(tie('value'), { maxLength: 4 }),
        fc.array(fc.tuple(key, tie('value')), { maxLength: 4 }).map(Object.fromEntries),
      ),
      oddity,
    )
    .map(([made, name]) => (name === null ? made : oddities[name]!(made))),
}))

/** Shows the order of keys, prototypes, holes, accessors, and hidden and symbol properties. */
function outcome(copy: () => unknown): string {
  try {
    return inspect(copy(), { depth: null, showHidden: true, showProxy: true, compact: true })
  } catch (error) {
    return `${error.code}: ${error.message}`
  }
}

function objectsIn(value: unknown): object[] {
  if (typeof value !== 'object' || value === null) return []
  return [value, ...(Array.isArray(value) ? Array.from(value) : Object.values(value)).flatMap(objectsIn)]
}

const codec = new BodyCodec(String)
const roundTrip = createRoundTrip(undefined as never)
const stored = (value: unknown) =>
  codec.decode(Uint8Array.from(codec.encode({ replies: [['', value]] }, attempt))).replies?.[0]?.[1]

test('a copy equals the decoded value, for the journal and for links, and shares no object', () => {
  let plain = 0
  fc.assert(
    fc.property(container, (value) => {
      expect(outcome(() => codec.copy(value, attempt))).toBe(outcome(() => stored(value)))
      expect(outcome(() => roundTrip(value, attempt))).toBe(outcome(() => send(new LaneCodec(), value)[0]))
      const copies = objectsIn(copyIfPlain(value))
      if (copies.length === 0) return
      plain++
      const originals = new Set(objectsIn(value))
      expect(copies.filter((one) => originals.has(one) || Object.isFrozen(one))).toEqual([])
      expect(new Set(copies).size).toBe(copies.length)
    }),
    { numRuns: 2_000 },
  )
  expect(plain).toBeGreaterThan(600)
})

test('a segment decodes to its key, whichever key was encoded last', () => {
  const anyKey = fc.string({ unit: fc.constantFrom('a', '/', '%', '2', 'F', 'é', '-'), size: 'medium' })
  const segmentOf = (one: string) => entityPath({ name: 't' }, one).slice('t/'.length)
  fc.assert(
    fc.property(anyKey, anyKey, (first, second) => {
      const segment = segmentOf(first)
      expect(decodeKey(segment)).toBe(first)
      segmentOf(second)
      expect(decodeKey(segment)).toBe(first)
    }),
  )
})
