// Three related files, and scripted replies that build a daily report from them. All values are made up.
import { startScriptedProvider } from 'troupe/gateway'
import { expect } from 'vitest'
import { senderOf } from '../../../scenarios/stories/agents/script.ts'

export const files = {
  'заказы.csv': 'id;клиент;товар;штук;статус\n1;1;1;2;ОПЛАЧЕН\n2;2;2;1;ОПЛАЧЕН\n3;1;2;5;АННУЛИРОВАН\n',
  'клиенты.csv':
    'id;город;ФИО клиента;email;адрес\n1;Тверь;Ким Ен Су;kim@example.com;Тестовая 1\n2;Омск;Ли Мин Хо;li@example.com;Тестовая 2\n',
  'товары.csv': 'id;название;цена\n1;Чай;10,5\n2;=1+1;20,25\n',
}
export const renamedOrders = `${files['заказы.csv'].replace('штук', 'количество')}4;2;1;3;ОПЛАЧЕН\n`
export const request = 'Каждый день в шесть утра добавляй в отчёт новые заказы без отменённых'
export const report = {
  name: 'report',
  sql: `SELECT o.id, город, название, штук * цена AS сумма\nFROM заказы o JOIN клиенты c ON c.id = o.клиент JOIN товары t ON t.id = o.товар\nWHERE статус <> 'АННУЛИРОВАН' ORDER BY 1`,
  mode: 'append',
  cursor: { table: 'заказы', column: 'id', key: ['id'] },
  schedule: { cron: '0 6 * * *' },
  check: { rules: [{ column: 'сумма', min: 0 }] },
}
export const atSeven = { patch: { schedule: { cron: '0 7 * * *' } } }
export const repairOf = ({ tasks }) => ({
  patch: { tasks: { query: { sql: tasks.query.sql.replace('штук', 'количество') } } },
})

/** The SQL expert gives the replies in order, and then repeats the last one. `refusalOf` may return an error to send with `status`. */
export async function startModel(refusalOf?, status = 400) {
  let replies = []
  const seen = []
  const provider = await startScriptedProvider(async (body, response) => {
    seen.push(body)
    const message = refusalOf?.(body)
    if (message) return void response.writeHead(status).end(JSON.stringify({ error: { message } }))
    if (senderOf(body) !== 'sql-expert') return '{"vote":"yes","reason":""}'
    const reply = await (replies.length > 1 ? replies.shift() : replies[0])
    return reply.tool ? reply : JSON.stringify(reply)
  })
  return {
    seen,
    config: {
      gateway: { providers: { p: { url: provider.url, models: ['m'] } } },
      agents: { model: 'm', adversarialCases: 1, explore: true },
    },
    answers(...next) {
      replies = next
      seen.length = 0
    },
    [Symbol.asyncDispose]: () => provider.close(),
  }
}

export async function finished(service, started) {
  const show = () => service.call('agents show', started)
  await expect
    .poll(async () => (await show()).status, { timeout: 120_000, interval: 100 })
    .not.toBe('running')
  return show()
}

export async function run(service, name) {
  const { number } = await service.call('pipeline run', { name })
  return service.call('pipeline status', { name, run: number, wait: true })
}
