// An app with SQL in its reads, which nodes can load.
import { defineApp, defineCommand, defineEntity, defineRead, param } from 'troupe'

interface Visit {
  customer: string
  start: Date
  price: number
}

const set = (self: any, state: object): void => void Object.assign(self.state, state)

export const customer = defineEntity('customer', {
  state: () => ({
    name: '',
    points: 0n,
    isActive: true,
    since: new Date(0),
    notes: null as unknown,
    secret: '',
  }),
  columns: { secret: false },
  on: { set, close: (self) => self.forget() },
})

export const calendar = defineEntity('calendar', {
  state: () => ({ doctor: '', visits: [] as Visit[] }),
  columns: { visits: [{ customer: 'string', start: 'date', price: 'number' }] },
  on: { set, book: ({ state }, visit: Visit) => state.visits.push(visit) },
})

export const account = defineEntity('account', {
  state: () => ({ balance: 0 }),
  index: ({ balance }) => ({ balance }),
  on: { add: ({ state }, amount: number) => (state.balance += amount) },
})

const anything: any = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
}

/** JSON would not tell a date from its text. */
export const withMarkedDates = (rows: readonly object[]): unknown[] =>
  rows.map((row) =>
    Object.entries(row).map(([column, cell]) => [column, cell instanceof Date ? { ms: +cell } : cell]),
  )

export const app = defineApp({
  name: 'clinic',
  entities: [customer, calendar, account],
  commands: [
    defineCommand({
      name: 'transfer',
      summary: 'Move money between two accounts.',
      role: 'user',
      parameters: { from: param.text('an account'), to: param.text('another account') },
      run: ({ from, to }, { node }) =>
        node.transact([node.entity(account, from), node.entity(account, to)], async (one, other) => {
          await one.ask('add', -5)
          await other.ask('add', 5)
        }),
    }),
    defineRead({
      name: 'totals',
      role: 'user',
      input: anything,
      run: ({ text }: any, { sql }) => sql`
        select c.name, sum(v.price) as total from calendar_visits v join customer c on c._key = v.customer
        ${text === undefined ? sql`` : sql`where contains(fold(c.name), fold(${text}))`}
        group by c.name order by c.name collate de limit ${25}`,
    }),
    defineRead({
      name: 'balance',
      role: 'user',
      run: (_, { sql }) => sql`select coalesce(sum(balance), 0) as sum from account`,
    }),
    defineRead({
      name: 'indexed balance',
      role: 'user',
      run: async (_, { query }) => [{ sum: (await query(account, { sum: 'balance' })).sum }],
    }),
    defineRead({
      name: 'statement',
      role: 'user',
      input: anything,
      async run({ parts, values = [], marksDates = false }: any, { sql }) {
        const rows = await sql(Object.assign([...parts], { raw: parts }), ...values)
        return marksDates ? withMarkedDates(rows) : rows
      },
    }),
  ],
})
