// Applies generated writes to entities and to a map, and compares generated queries with a scan of that map.
import { expect } from 'vitest'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'

const long = 'x'.repeat(3_000)
const texts = ['', 'a', 'A', 'ab', 'a\0', "a'; --", 'é', '\uffff', 'a\uffff', '😀', '1']
const values = [
  ...texts,
  null,
  true,
  false,
  0,
  -1,
  -0.5,
  1,
  2.5,
  1e300,
  -Infinity,
  1n,
  -(2n ** 70n),
  -256n,
  -255n,
  2n ** 130n,
  new Date(-5),
  new Date(7),
]
/** Each word as a text has it, and as a user types it. */
const words = [
  ['Tea', 'tEA'],
  ['tea\u00adpot', 'teapot'],
  ['Straße', 'STRASSE'],
  ['ΟΔΟΣ', 'οδος'],
  ['東京都庁', '京都'],
  ['café', 'cafe\u0301'],
  ['ภาษาไทย', 'ไทย'],
]
const types = ['missing', 'boolean', 'number', 'bigint', 'object', 'string']
const typeOf = (value) => types.indexOf(value === null || value === undefined ? 'missing' : typeof value)
const compare = (x, y) => typeOf(x) - typeOf(y) || Number(x > y) - Number(x < y)
const inType = (test) => (value, operand) =>
  typeOf(value) === typeOf(operand) && test(compare(value, operand))

const operators = {
  eq: (value, operand) => compare(value, operand) === 0,
  ne: (value, operand) => compare(value, operand) !== 0,
  in: (value, list) => list.some((operand) => compare(value, operand) === 0),
  gt: inType((order) => order > 0),
  gte: inType((order) => order >= 0),
  lt: inType((order) => order < 0),
  lte: inType((order) => order <= 0),
  prefix: (value, operand) => typeof value === 'string' && value.startsWith(operand),
}

export class QueryModel {
  readonly #random
  readonly #definition
  /** They are repeated after further writes, which shows a result that was cached for too long. */
  readonly #earlier: any[] = []
  readonly #stored = new Map<string, Record<string, unknown> | undefined>()

  constructor(definition, seed: number) {
    this.#definition = definition
    this.#random = seededRandom(seed + Number(process.env['TEST_SEED'] ?? 0))
  }

  async write(node, count: number) {
    for (let index = 0; index < count; index++) {
      const key = `${this.#pick(['k', 'k ', 'K/é'])}${this.#below(12)}`
      const ref = node.entity(this.#definition, key)
      const options = {
        timeoutMs: 60_000,
        retry: true,
        idempotencyKey: this.#below(3) === 0 ? `${this.#random.next()}` : undefined,
      }
      const action = this.#stored.has(key) ? this.#below(12) : 2
      if (action === 0) await ref.ask('forget', undefined, { timeoutMs: 60_000, retry: true })
      if (action === 1) await node.admin.erase(ref)
      if (action < 2) this.#stored.delete(key)
      else {
        const [a, b] = [this.#pick([...values, long]), this.#pick(values)]
        const list = Array.from({ length: this.#below(30) }, () => this.#pick([...values, long]))
        const text = words
          .flatMap(([word]) => (this.#below(2) === 0 ? word : []))
          .join(this.#pick([' ', ', ', '\n']))
        const amount = (this.#below(40) - 10) / 4
        const before = this.#stored.get(key)
        const fields = this.#pick([
          { a, b, list, text, amount },
          { a, b, list },
          { ...before, amount },
          { ...before, text },
          { a, b },
          { b },
          undefined,
        ])
        await ref.ask('set', fields, options)
        this.#stored.set(key, fields)
      }
    }
  }

  async check(node, count: number) {
    for (let index = 0; index < count; index++) {
      const where = Object.fromEntries(
        ['a', 'b']
          .filter(() => index > 0 && this.#below(2) === 0)
          .map((field) => [field, this.#comparison()]),
      )
      if (index % 3 === 2) where['list'] = { contains: this.#pick([...values, long]) }
      const order = { orderBy: this.#pick(['a', 'b', undefined]), descending: this.#below(2) === 0 }
      const narrowed = {
        ...(this.#below(4) === 0 && { words: `${this.#pick(words)[1]} ${this.#pick(words)[1]}` }),
        ...(this.#below(6) === 0 && {
          keys: ['', 'absent', ...this.#stored.keys()].filter(() => this.#below(2) === 0),
        }),
      }
      await this.#checkQuery(node, { where, ...narrowed, ...order, limit: this.#pick([1, 7, 100]) })
    }
  }

  /** Call after each write. */
  async checkAgain(node) {
    for (const query of this.#earlier.splice(0)) await this.#checkQuery(node, query)
  }

  async #checkQuery(node, query) {
    this.#earlier.push(query)
    const run = (options) => node.query(this.#definition, { ...options, timeoutMs: 60_000 })
    const expected = this.#scan(query)
    const rows = []
    let after = null
    do {
      const page = await run({ ...query, count: true, after })
      expect(page.total).toBe(expected.length)
      if (rows.length === query.limit) {
        expect((await run({ ...query, offset: rows.length })).rows).toEqual(page.rows)
        expect(await run({ ...query, after, until: page.next })).toMatchObject({
          rows: page.rows,
          next: null,
        })
      }
      rows.push(...page.rows)
      after = page.next
    } while (after !== null)
    expect({ query, rows }).toEqual({ query, rows: expected })

    const { orderBy, descending, limit: _, ...filter } = query
    const sumOf = (some) => some.reduce((sum, { fields }) => sum + (fields.amount ?? 0), 0)
    if (orderBy === 'a') return expect((await run({ ...filter, sum: 'amount' })).sum).toBe(sumOf(expected))
    const groupBy = descending ? 'list' : 'b'
    const groups = [...values, long]
      .map((value) => ({
        value,
        own: expected.filter(({ fields }) => operators.in(value, [fields![groupBy]].flat())),
      }))
      .flatMap(({ value, own }) => (own.length === 0 ? [] : { value, count: own.length, sum: sumOf(own) }))
      .toSorted((x, y) => y.sum - x.sum || compare(x.value, y.value))
    const grouped = run({ ...filter, groupBy, sum: 'amount' })
    if (groups.some(({ value }) => value === long))
      await expect(grouped).rejects.toMatchObject({ code: 'query-invalid' })
    else expect((await grouped).groups).toEqual(groups)
  }

  #scan({ where, orderBy, descending, keys, words: typed = '' }) {
    const wanted = words.filter(([, word]) => typed.split(' ').includes(word!))
    const holds = (value, comparison) =>
      Object.entries(comparison).every(([name, operand]) =>
        name === 'contains' ? operators.in(operand, value ?? []) : operators[name](value, operand),
      )
    const path = ({ key }) => entityPath(this.#definition, key)
    const rows = Array.from(this.#stored, ([key, fields]) => ({ key, fields }))
      .filter(
        ({ fields }) =>
          fields !== undefined && Object.keys(where).every((name) => holds(fields[name], where[name])),
      )
      .filter(
        ({ key, fields }) =>
          keys?.includes(key) !== false &&
          wanted.every(([word]) =>
            String(fields!['text'])
              .split(/[, \n]+/)
              .includes(word!),
          ),
      )
      .toSorted((x, y) => compare(x.fields![orderBy], y.fields![orderBy]) || compare(path(x), path(y)))
    return descending ? rows.toReversed() : rows
  }

  #comparison() {
    const [name, value] = [this.#pick(Object.keys(operators)), this.#pick([...values, long])]
    if (name === 'prefix') return { prefix: this.#pick(texts) }
    if (name === 'in') return { in: [value, this.#pick(values), this.#pick(values)].slice(this.#below(4)) }
    if (name === 'eq' || name === 'ne') return { [name]: value }
    return { [name]: this.#pick(values.filter((one) => one !== null)) }
  }

  #below(limit: number) {
    return Math.floor(this.#random.next() * limit)
  }

  #pick(list) {
    return list[this.#below(list.length)]
  }
}
