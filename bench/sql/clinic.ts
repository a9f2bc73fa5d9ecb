// The data and statements of the suite `sql`. A clinic has 20,000 customers, and 100,000 visits in 10,000 calendars.
import { seededRandom } from '../../runtime/contracts/random.ts'

export interface Customer {
  org: string
  name: string
  phone: string
}

export interface Visit {
  customer: string
  service: string
  start: Date
  price: number
  status: string
}

export interface Calendar {
  org: string
  doctor: string
  visits: Visit[]
}

export const [customersPerClinic, calendarsPerClinic] = [20_000, 10_000]
const [dayMs, hourMs] = [86_400_000, 3_600_000]
const firstNames = 'Anna Béatrice Chloé Dario Émile Günter Hans Inès Jörg Léa Özlem Søren Urs Zoë'.split(' ')
const lastNames =
  'Äbi Baumann Çelik Egli Favre Graf Huber Jäggi Keller Meier Müller Rossi Wyss Zürcher'.split(' ')
const services = ['check-up', 'cleaning', 'filling', 'x-ray', 'crown', 'advice']
const statuses = ['done', 'done', 'done', 'done', 'done', 'done', 'no-show', 'cancelled']

export function clinicOf(number: number): {
  customers: Map<string, Customer>
  calendars: Map<string, Calendar>
} {
  const [org, random] = [`org${number}`, seededRandom(number + 1)]
  const pick = (texts: readonly string[]): string => texts[random.integer(texts.length)] ?? ''
  const customerOf = (at: number): [string, Customer] => {
    const name = `${pick(lastNames)}${random.integer(3) === 0 ? `-${pick(lastNames)}` : ''} ${pick(firstNames)}`
    return [`${org}-c${at}`, { org, name, phone: `+41 7${10_000_000 + random.integer(89_999_999)}` }]
  }
  const calendarOf = (at: number): [string, Calendar] => {
    const visits = Array.from({ length: 10 }, (_, slot) => ({
      customer: `${org}-c${random.integer(customersPerClinic)}`,
      service: pick(services),
      start: new Date(Date.UTC(2025, 0) + Math.floor(at / 20) * dayMs + (7 + slot) * hourMs),
      price: 4_000 + random.integer(40) * 500,
      status: pick(statuses),
    }))
    return [`${org}-d${at}`, { org, doctor: `dr${at % 20}`, visits }]
  }
  return {
    customers: new Map(Array.from({ length: customersPerClinic }, (_, at) => customerOf(at))),
    calendars: new Map(Array.from({ length: calendarsPerClinic }, (_, at) => calendarOf(at))),
  }
}

function until(day: string): string {
  return `v.start >= timestamptz '2025-04-01 00:00:00+00' and v.start < timestamptz '${day} 00:00:00+00'`
}

/** Troupe keeps the visits inside their calendars, and PostgreSQL in one table with the calendar's fields. */
export function statementsOf(system: 'troupe' | 'postgres'): Record<string, string> {
  const { visits, d, byName, folded, month } = {
    troupe: {
      visits: 'calendar_visits v join calendar d on d._key = v._key',
      d: 'd',
      byName: 'c.name collate de',
      folded: 'fold(c.name)',
      month: "strftime(v.start at time zone 'Europe/Zurich', '%Y-%m')",
    },
    postgres: {
      visits: 'visit v',
      d: 'v',
      byName: 'c.name collate "de-x-icu"',
      folded: 'lower(unaccent(c.name))',
      month: "to_char(v.start at time zone 'Europe/Zurich', 'YYYY-MM')",
    },
  }[system]
  const [own, named] = [`${d}.org = 'org0'`, `${visits} join customer c on c._key = v.customer`]
  return {
    quarter: `select c.name, c._key, v.start, ${d}.doctor, count(*) over () as total from ${named}
      where ${own} and c.org = 'org0' and ${until('2025-07-01')}
      order by ${byName}, v.start, ${d}.doctor limit 25 offset 50`,
    search: `select c._key, c.name, count(*) over () as total from customer c
      where c.org = 'org0' and (${folded} like '%ller%' or c.phone like '%ller%') order by ${byName}, c._key limit 25`,
    months: `select ${month} as month, ${d}.doctor, sum(v.price) as revenue from ${visits}
      where ${own} and v.status = 'done' group by 1, 2 order by 1, 2`,
    missed: `select c._key, c.name, count(*) as missed from ${named}
      where ${own} and c.org = 'org0' and v.status = 'no-show' group by 1, 2 having count(*) >= 4 order by 3 desc, 1`,
    'one-month': `select ${d}.doctor, v.service, sum(v.price) as revenue from ${visits}
      where ${own} and ${until('2025-05-01')} and v.status = 'done' group by 1, 2 order by 3 desc, 1, 2`,
    'one-day': `select v.start, c.name from ${named}
      where ${own} and ${d}.doctor = 'dr7' and ${until('2025-04-02')} order by v.start`,
    'one-customer': `select v.start, ${d}.doctor, v.status from ${visits}
      where v.customer = 'org0-c1193' order by 1 desc, 2`,
    'one-key': "select name, phone from customer where _key = 'org0-c1193'",
  }
}
