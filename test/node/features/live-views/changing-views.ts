// Series of views, of which most keep the shape of the one before, or only seem to.
import fc from 'fast-check'

const plain = fc.constantFrom<unknown>(0, 1, 2.5, null, true, false, '', 'a', '😀', 'x'.repeat(40))
const tagged = [undefined, -0, Number.NaN, Infinity, 1n, 2n, new Date(0), new Date(1), new Uint8Array([1])]
const lookAlikes = [{ $date: new Date(0).toISOString() }, { $bigint: '1' }, [], {}, { 0: 1 }, [1]]
const odd = fc.constantFrom<unknown>(...tagged, ...lookAlikes)
const keys = fc.constantFrom('a', 'b', '1', '0', '__proto__', '$set')

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    plain,
    odd,
    fc.array(tie('value'), { maxLength: 4 }),
    fc.array(fc.tuple(keys, tie('value')), { maxLength: 4 }).map((entries) => Object.fromEntries(entries)),
    fc.array(fc.tuple(keys, tie('value')), { maxLength: 2 }).map((entries) => new Map(entries)),
  ),
}))

/** A copy with some leaves replaced, and now and then with a record's keys in another order. */
function edited(one: any, next: () => unknown[]): unknown {
  const edit = (member: unknown) => edited(member, next)
  if (Array.isArray(one)) return one.map(edit)
  if (one instanceof Map) return new Map(Array.from(one, ([key, member]) => [key, edit(member)]))
  const replacement = next()
  if (typeof one !== 'object' || one === null || Object.getPrototypeOf(one) !== Object.prototype)
    return replacement.length === 0 ? one : replacement[0]
  const entries = Object.entries(one).map(([key, member]) => [key, edit(member)])
  return Object.fromEntries(replacement[0] === false ? entries.toReversed() : entries)
}

const replacements = fc.oneof(
  { arbitrary: fc.constant([]), weight: 12 },
  { arbitrary: fc.tuple(plain), weight: 6 },
  { arbitrary: fc.tuple(odd), weight: 1 },
)

export const changingViews = fc
  .tuple(fc.tuple(value, value), fc.infiniteStream(replacements))
  .map(([first, stream]) => {
    const views: unknown[] = [first]
    while (views.length < 8) views.push(edited(views.at(-1), () => stream.next().value))
    return views
  })
