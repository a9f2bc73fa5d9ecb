// SQL gives the rows that plain JavaScript computes, for generated shapes, values and statements.
// A statement on a declared field must be answered. One on an undeclared field may be refused, with the line to add.
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineRead } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { z } from 'zod'
import { dice } from '../../../properties/patches/changes.ts'
import type { Dice } from '../../../properties/patches/changes.ts'

type Kind = 'string' | 'number' | 'integer' | 'boolean' | 'bigint' | 'date'
type Shape = 'plain' | 'optional' | 'nested' | 'deep' | 'list' | 'set' | 'nested list'

const pools: Record<Kind, readonly any[]> = {
  string: [
    'ann',
    'joanna',
    '17',
    '9',
    '120',
    'over',
    'overdue',
    '',
    'a"b',
    "o'n",
    'a\0b',
    '\uFEFFann',
    'ë',
    'null',
  ],
  number: [90, 350, 1200, 9, 0.5, 100.25, -3, 0],
  integer: [7, 30, 34, 37, 45, 120, 0, 2 ** 40],
  boolean: [true, false],
  bigint: [9n, 120n, -5n, 2n ** 70n],
  date: [new Date(0), new Date('2026-01-31'), new Date('2026-02-01T10:00:00.123Z'), new Date('1969-07-20')],
}
const kinds = Object.keys(pools) as Kind[]

/** How a shape holds a value, in the state, in `columns` and in SQL. */
const shapes: Record<Shape, { wrap(inner: any): any; path: string; isList?: true }> = {
  plain: { wrap: (inner) => inner, path: '' },
  optional: { wrap: (inner) => inner, path: '' },
  nested: { wrap: (inner) => ({ score: inner }), path: '.score' },
  deep: { wrap: (inner) => ({ home: { zip: inner } }), path: '.home.zip' },
  list: { wrap: (inner) => inner, path: '', isList: true },
  set: { wrap: (inner) => inner, path: '', isList: true },
  'nested list': { wrap: (inner) => ({ tags: inner }), path: '.tags', isList: true },
}

interface Row {
  readonly key: string
  readonly value: any
}
/** `@` stands for the field, and each `?` for the probe. */
type Question = [text: string, answer: (rows: Row[], probe: any) => unknown[], only?: Kind[]]

const compare = (a: any, b: any) => (a < b ? -1 : a > b ? 1 : 0)
const isSame = (a: any, b: any) => a !== null && compare(a, b) === 0
const present = (rows: Row[]) => rows.filter(({ value }) => value !== null)
const sorted = (rows: Row[]) => present(rows).toSorted((a, b) => compare(a.value, b.value))
const where = (condition: string, holds: (value: any, probe: any) => boolean, only?: Kind[]): Question => [
  `select _key as v from thing where ${condition} order by _key`,
  (rows, probe) => present(rows).flatMap(({ key, value }) => (holds(value, probe) ? [key] : [])),
  only,
]
const distinct = (values: any[]) =>
  values.filter((one, at) => values.findIndex((other) => isSame(one, other)) === at)

const valueQuestions: Question[] = [
  where('@ = ?', isSame),
  where('@ <> ?', (value, probe) => !isSame(value, probe)),
  where('@ > ?', (value, probe) => value > probe),
  where('@ between ? and ?', isSame),
  where('@ in (?, ?)', isSame),
  where("@ like 'over%'", (value) => value.startsWith('over'), ['string']),
  where('@ // 10 = 3', (value) => Math.trunc(value / 10) === 3, ['integer']),
  where('@ is not null', () => true),
  where(
    '_key in (select _key from (select _key, @ as x from thing) where x <= ?)',
    (value, probe) => value <= probe,
  ),
  ['select max(@) as v from thing', (rows) => [sorted(rows).at(-1)?.value ?? null]],
  [
    'with c as (select @ as x from thing) select min(x) as v from c',
    (rows) => [sorted(rows)[0]?.value ?? null],
  ],
  [
    'select _key as v from thing order by @ nulls last, _key',
    (rows) => [...sorted(rows), ...rows.filter(({ value }) => value === null)].map(({ key }) => key),
  ],
  ['select count(@) as v from thing', (rows) => [present(rows).length]],
  [
    'select count(*) as v from (select @ as x from thing) where x is null',
    (rows) => [rows.length - present(rows).length],
  ],
  [
    'select count(distinct @) as v from thing',
    (rows) => [distinct(present(rows).map(({ value }) => value)).length],
  ],
  [
    'select count_if(@ = ?) as v from thing',
    (rows, probe) => [rows.filter(({ value }) => isSame(value, probe)).length],
  ],
  [
    'select @ = ? as v from thing where @ = ? group by @ = ?',
    (rows, probe) => (rows.some(({ value }) => isSame(value, probe)) ? [true] : []),
  ],
  [
    'select rank() over (order by @ nulls last) as v from thing order by _key',
    (rows) =>
      rows.map(
        ({ value }) => 1 + present(rows).filter((other) => value === null || other.value < value).length,
      ),
  ],
  [
    'select count(*) as v from thing a join thing b on a.@ < b.@',
    (rows) => [present(rows).flatMap((a) => present(rows).filter((b) => a.value < b.value)).length],
  ],
  [
    "select 'INV-' || @ as v from thing order by _key",
    (rows) => rows.map(({ value }) => (value === null ? null : `INV-${value}`)),
    ['string', 'integer', 'bigint'],
  ],
  [
    "select 'INV-' || @::varchar as v from thing order by _key",
    (rows) => rows.map(({ value }) => (value === null ? null : `INV-${value}`)),
    ['string', 'integer', 'bigint'],
  ],
  [
    'select try_cast(@ as double) as v from thing order by _key',
    (rows) => rows.map(({ value }) => (value === null ? null : Number(value))),
    ['number', 'integer', 'bigint'],
  ],
  [
    "select 'INV-' || max(@) as v from thing",
    (rows) => [
      present(rows).length === 0 ? null : `INV-${Math.max(...present(rows).map(({ value }) => value))}`,
    ],
    ['integer'],
  ],
  [
    'select coalesce(sum(@), 0)::double as v from thing',
    (rows) => [present(rows).reduce((sum, { value }) => sum + value, 0)],
    ['number', 'integer'],
  ],
  [
    'select length(@) as v from thing order by _key',
    (rows) => rows.map(({ value }) => value?.length ?? null),
    ['string'],
  ],
]
const has = (list: any[], probe: any) => list.some((item) => isSame(item, probe))
const listQuestions: Question[] = [
  where('? in @', has),
  where('? not in @', (list, probe) => !has(list, probe)),
  where('contains(@, ?)', has),
  where('? = any(@)', has),
  where('@[1] = ?', (list, probe) => list.length > 0 && isSame(list[0], probe)),
  where('exists (from unnest(@) as u(item) where item > ?)', (list, probe) =>
    list.some((item) => item > probe),
  ),
  ['select len(@) as v from thing order by _key', (rows) => rows.map(({ value }) => value?.length ?? null)],
  [
    'select list_max(@) as v from thing order by _key',
    (rows) => rows.map(({ value }) => value?.toSorted(compare).at(-1) ?? null),
  ],
]

const statement = defineRead({
  name: 'statement',
  role: 'user',
  input: z.any(),
  run: ({ parts, values }: any, { sql }) => sql(Object.assign([...parts], { raw: parts }), ...values),
})

async function nodeWith(spec: object, states: Record<string, object>) {
  const thing = defineEntity('thing', {
    ...spec,
    on: { set: (self: any, state: object) => void (self.state = state) },
  } as any) as any
  const node = await startTestNode({
    apps: [defineApp({ name: 'things', entities: [thing], commands: [statement] })],
  })
  for (const [key, state] of Object.entries(states)) await (node.entity(thing, key) as any).ask('set', state)
  const select = async (text: string, value?: unknown) => {
    const parts = text.split('?')
    const rows = await (node.apps as any).call('statement', {
      parts,
      values: parts.slice(1).map(() => value),
    })
    return rows.map(({ v }) => v)
  }
  return { select, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() }
}

function fieldOf(r: Dice, shape: Shape, kind: Kind, isDeclared: boolean) {
  const { wrap, isList } = shapes[shape]
  const pick = () => pools[kind][r(pools[kind].length)]
  const valueOf = () =>
    shape !== 'plain' && r(5) === 0 ? null : isList ? Array.from({ length: r(4) }, pick) : pick()
  const values = Array.from({ length: 7 }, valueOf).map((value) =>
    shape === 'set' && value ? [...new Set(value)] : value,
  )
  const stored = (value: any) => wrap(shape === 'set' && value ? new Set(value) : value)
  const initial = stored(shape === 'optional' ? null : isList ? [] : pools[kind][0])
  return {
    name: `${shape.replace(' ', '_')}_${kind}`,
    shape,
    kind,
    isDeclared,
    values,
    stored,
    initial,
    pick,
    column: wrap(isList ? [kind] : kind),
  }
}

const seed = Number(process.env['TEST_SEED'] ?? 1)
/** Each pair of a field and a question is asked with this chance in ten. */
const tenths = Number(process.env['TEST_RUNS'] ?? 2)

test.each([true, false])('statements agree with JavaScript, with declared fields: %s', async (isDeclared) => {
  const r = dice(seed)
  const fields = (Object.keys(shapes) as Shape[]).flatMap((shape) =>
    kinds.map((kind) => fieldOf(r, shape, kind, isDeclared)),
  )
  const keys = ['a', 'b', 'c', 'd', 'e', 'f', '\uFEFFa']
  const byName = (valueOf: (field: (typeof fields)[number]) => unknown) =>
    Object.fromEntries(fields.map((field) => [field.name, valueOf(field)]))
  await using node = await nodeWith(
    {
      state: () => structuredClone(byName(({ initial }) => initial)),
      columns: isDeclared ? byName(({ column }) => column) : {},
    },
    Object.fromEntries(keys.map((key, at) => [key, byName(({ stored, values }) => stored(values[at]))])),
  )
  const wrong: unknown[] = []
  let answered = 0
  for (const { name, shape, kind, values, pick } of fields)
    for (const [template, answer, only] of shapes[shape].isList ? listQuestions : valueQuestions) {
      if (only?.includes(kind) === false || r(10) >= tenths) continue
      const [text, probe] = [template.replaceAll('@', name + shapes[shape].path), pick()]
      const expected = answer(
        keys.map((key, at) => ({ key, value: values[at] })),
        probe,
      )
      try {
        expect(await node.select(text, probe)).toEqual(expected)
        answered++
      } catch (error: any) {
        const isRefusal = !isDeclared && error.code === 'query-invalid' && error.hint.includes('columns: { ')
        if (!isRefusal) wrong.push([text, probe, error.message, error.hint])
      }
    }
  expect(wrong).toEqual([])
  expect(answered).toBeGreaterThan(tenths * (isDeclared ? 40 : 6))
})

test('an undeclared value can be selected, tested for null, cast and passed to JSON functions', async () => {
  const due = new Date('2026-01-31')
  await using node = await nodeWith(
    { state: () => ({ bid: null, meta: {}, tags: [], n: 0 }) },
    {
      a: { bid: 90, meta: { due, id: 5n }, tags: ['x', 'y'], n: 1 },
      b: { bid: null, meta: { due: undefined }, tags: [], n: 2 },
    },
  )
  const answers: [string, unknown[]][] = [
    ['select bid as v from thing order by _key', [90, null]],
    ['select _key as v from thing where bid is null', ['b']],
    ['select max(bid::double) as v from thing', [90]],
    ['select tags::varchar as v from thing order by _key', ['["x","y"]', '[]']],
    ["select _key as v from thing where 'x' in tags::varchar[]", ['a']],
    ['select json_array_length(tags) as v from thing order by _key', [2, 0]],
    ["select e.value ->> '$' as v from thing, json_each(tags) e order by 1", ['x', 'y']],
    ['select (select count(*) from json_each(t.tags)) as v from thing t order by _key', [2, 0]],
    ["select meta ->> 'due' as v from thing order by _key", [due.toISOString(), null]],
    ["select _key as v from thing where (meta ->> 'due') < '2026-02'", ['a']],
    ["select json_extract_string(meta, 'id') as v from thing where _key = 'a'", ['5']],
    ["select meta ->> '/due/$date' as v from thing where _key = 'a'", [due.toISOString()]],
    ["select tags ->> 0 as v from thing where _key = 'a'", ['x']],
    ["select try_cast(meta ->> 'id' as double) as v from thing order by _key", [5, null]],
    [`select json_transform(meta, '{"id":"BIGINT"}').id as v from thing order by _key`, [5, null]],
    [`select from_json(meta, '{"due":"TIMESTAMP"}').due as v from thing order by _key`, [due, null]],
    ['select coalesce(bid, tags) as v from thing order by _key', [90, []]],
    ['select arg_max(tags, n) as v from thing', [[]]],
    ['select list(bid order by n) as v from thing', [[90, null]]],
  ]
  for (const [text, expected] of answers) expect([text, await node.select(text)]).toEqual([text, expected])
  for (const text of [
    'select 1 from thing where bid::varchar = 9::varchar',
    'select distinct bid from thing',
    'select 1 from thing group by bid',
  ])
    await expect(node.select(text)).rejects.toMatchObject({
      hint: expect.stringContaining(`columns: { bid: KIND } in "thing". KIND is 'string', 'number'`),
    })
})

test('a path gives the same text after its field is declared, or is refused', async () => {
  const paths = [
    "@ ->> '$'",
    '@ ->> 0',
    "@ ->> 'score'",
    "json_extract_string(@, '$.home.zip')",
    "@ ->> '$.tags[0]'",
  ]
  const tagged = ["@ ->> '/$date'", "(@ -> '/score/$date') ->> '$'", "json_exists(@, '/$date')"]
  const r = dice(seed)
  const fields = (['optional', 'nested', 'deep', 'list', 'nested list'] as Shape[]).flatMap((shape) =>
    (['string', 'integer', 'boolean', 'date'] as Kind[]).map((kind) => fieldOf(r, shape, kind, true)),
  )
  const byName = (valueOf: (field: (typeof fields)[number]) => unknown) =>
    Object.fromEntries(fields.map((field) => [field.name, valueOf(field)]))
  const state = () => structuredClone(byName(({ initial }) => initial))
  const one = (kind: Kind) => pools[kind][0]
  const states = {
    a: byName(({ stored, shape, kind }) => stored(shapes[shape].isList ? [one(kind)] : one(kind))),
  }
  await using before = await nodeWith({ state, columns: {} }, states)
  await using after = await nodeWith({ state, columns: byName(({ column }) => column) }, states)
  for (const { name, shape, kind } of fields)
    for (const path of kind === 'date' ? [...paths, ...tagged] : paths) {
      const text = `select ${path.replaceAll('@', name)} as v from thing`
      const isRefused = kind === 'date' || (kind === 'string' && shape === 'optional')
      const answer = await after.select(text).catch((error) => error.code)
      expect([text, answer]).toEqual([text, isRefused ? 'query-invalid' : await before.select(text)])
    }
})

test('an empty bound list works for every kind', async () => {
  const state = Object.fromEntries(kinds.map((kind) => [`a_${kind}`, pools[kind][0]]))
  await using node = await nodeWith({ state: () => ({ ...state }) }, { a: { ...state, a_string: 'x' } })
  for (const column of Object.keys(state))
    expect(await node.select(`select [${column} in ?, ${column} not in ?] as v from thing`, [])).toEqual([
      [false, true],
    ])
})
