// Seeded daily files of expenses, and the report that they must give, computed without SQL.
import fc from 'fast-check'

const row = fc.record({
  category: fc.constantFrom('Еда', 'Ремонт', 'Такси'),
  card: fc.constantFrom('Мир', 'Виза'),
  cents: fc.integer({ min: 1, max: 99_999 }),
  hour: fc.integer({ min: 0, max: 23 }),
})
const two = (number) => String(number).padStart(2, '0')

export const timeZone = 'Asia/Vladivostok'
export const nameOf = (day) => `расходы_2026-03-${two(day)}.csv`
export const totalsBy = (keys) =>
  `SELECT Время::DATE AS День, ${keys}, sum(Сумма) AS Всего FROM расходы GROUP BY ALL ORDER BY ALL`
export const splitByCard = ({ tasks }) => ({
  patch: { tasks: { query: { sql: tasks.query.sql.replace('Статья', 'Статья, Карта') } } },
})
export const renaming = { patch: { tasks: { read_raskhody: { read: { rename: { Стоимость: 'Сумма' } } } } } }

export class Expenses {
  days = new Map()
  #seed

  constructor(seed) {
    this.#seed = seed
  }

  /** Makes up the rows of a day, or corrects them. */
  write(day, amount = 'Сумма') {
    const [rows] = fc.sample(fc.array(row, { minLength: 3, maxLength: 9 }), {
      seed: this.#seed++,
      numRuns: 1,
    })
    this.days.set(day, rows)
    return this.text(day, amount)
  }

  text(day, amount = 'Сумма') {
    const lines = this.days
      .get(day)
      .map(
        ({ category, card, cents, hour }) =>
          `2026-03-${two(day)}T${two(hour)}:15:00+10:00;${category};${card};${(cents / 100).toFixed(2).replace('.', ',')}\n`,
      )
    return `Время;Статья;Карта;${amount}\n${lines.join('')}`
  }

  report(isByCard) {
    const totals = new Map()
    for (const [day, rows] of this.days)
      for (const { category, card, cents } of rows) {
        const key = `2026-03-${two(day)},${category}${isByCard ? `,${card}` : ''}`
        totals.set(key, (totals.get(key) ?? 0) + cents)
      }
    return Array.from(totals, ([key, cents]) => `${key},${(cents / 100).toFixed(2)}`).toSorted()
  }
}

export const linesOf = (csv) => csv.trim().split('\n').slice(1).toSorted()

export const request = 'Расходы по дням и статьям'
export const draft = { name: 'report', title: 'Мои расходы', sql: totalsBy('Статья') }
