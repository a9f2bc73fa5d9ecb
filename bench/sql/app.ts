// The app of the suite `sql`. With `WITHOUT_COLUMNS`, its node starts no engine, so that writes are measured alone.
import { defineApp, defineCommand, defineEntity, defineRead, param } from 'troupe'
import * as v from 'valibot'
import { calendarsPerClinic, clinicOf, statementsOf } from './clinic.ts'
import type { App } from 'troupe'
import type { Calendar, Customer } from './clinic.ts'

const asksAtOnce = 200
const patiently = { timeoutMs: 60_000 }
const statements: Record<string, string> = {
  ...statementsOf('troupe'),
  trivial: 'select 1 as one from customer, calendar limit 1',
}

const customer = defineEntity('customer', {
  state: (): Customer => ({ org: '', name: '', phone: '' }),
  on: { set: ({ state }, next: Customer) => void Object.assign(state, next) },
})

const calendar = defineEntity('calendar', {
  state: (): Calendar => ({ org: '', doctor: '', visits: [] }),
  ...(process.env['WITHOUT_COLUMNS'] === undefined && {
    columns: {
      visits: [{ customer: 'string', service: 'string', start: 'date', price: 'number', status: 'string' }],
    } as const,
  }),
  on: {
    set: ({ state }, next: Calendar) => void Object.assign(state, next),
    raise: ({ state }) => state.visits.forEach((visit) => visit.price++),
  },
})

const note = defineEntity('note', {
  state: () => ({ text: '' }),
  index: (state) => state,
  on: { set: ({ state }, text: string) => void (state.text = text) },
})

async function askAll<T>(items: Iterable<T>, ask: (item: T) => Promise<unknown>): Promise<void> {
  const waiting = [...items]
  while (waiting.length > 0) await Promise.all(waiting.splice(0, asksAtOnce).map(ask))
}

let raised = 0

export const app: App = defineApp({
  name: 'clinic',
  entities: [customer, calendar, note],
  commands: [
    defineCommand({
      name: 'fill',
      summary: 'Store a clinic.',
      role: 'user',
      parameters: { clinic: param.number('its number') },
      async run({ clinic }, { node }) {
        const { customers, calendars } = clinicOf(clinic)
        await askAll(customers, ([key, state]) => node.entity(customer, key).ask('set', state, patiently))
        await askAll(calendars, ([key, state]) => node.entity(calendar, key).ask('set', state, patiently))
      },
    }),
    defineCommand({
      name: 'add customers',
      summary: "Store a clinic's customers.",
      role: 'user',
      parameters: { clinic: param.number('its number') },
      run: ({ clinic }, { node }) =>
        askAll(clinicOf(clinic).customers, ([key, state]) =>
          node.entity(customer, key).ask('set', state, patiently),
        ),
    }),
    defineCommand({
      name: 'raise',
      summary: 'Raise the prices in some calendars.',
      role: 'user',
      parameters: { count: param.number('the calendars') },
      run: ({ count }, { node }) =>
        askAll(
          Array.from({ length: count }, () => `org0-d${(raised++ * 7_919) % calendarsPerClinic}`),
          (key) => node.entity(calendar, key).ask('raise', undefined, patiently),
        ),
    }),
    defineRead({
      name: 'statement',
      role: 'user',
      // Each turn binds another value, so that no cache has its result.
      input: v.object({ name: v.string(), turn: v.number() }),
      run: ({ name, turn }, { sql }) => {
        const raw = [`with turn as (select `, `) ${statements[name]}`]
        return sql(Object.assign(raw, { raw }), turn)
      },
    }),
    defineRead({ name: 'notes', role: 'user', run: (_, { query }) => query(note, { limit: 25 }) }),
  ],
})
