// A reader's figures are right, or marked as old, whatever a source sends.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { startNode } from 'troupe'
import { validatePipeline } from 'troupe/pipelines'
import { expect, onTestFinished, test } from 'vitest'
import { seededRandom } from '../../../differential/values.ts'
import { freePort } from '../../../support/programs.ts'
import { api, eventually, project } from '../fixtures.ts'
import { python, smtpTarget, startMailServer } from '../mailed-report.ts'

const report = (read, source = {}, write: object = { path: 'out.csv' }) => ({
  tasks: {
    sales: { read, ...source },
    totals: { inputs: ['sales'], sql: 'SELECT sum(amount) AS total FROM sales' },
    load: { inputs: ['totals'], write },
  },
})
const series = { path: 's_*.csv', series: true }
const error = '{"error":"quota exceeded"}'

async function serve(pipeline, config = {}) {
  const { path } = project()
  const pipelines = { files: path('files'), ...config }
  const node = await startNode({ apps: ['pipelines'], data: path('data'), threads: 0, config: { pipelines } })
  onTestFinished(() => node.stop())
  const call = (name, input = {}): Promise<any> => node.apps.call(`pipeline ${name}`, input)
  await call('save', { definition: JSON.stringify({ name: 'r', retry: { attemptsMax: 1 }, ...pipeline }) })
  const file = (name) => path(`files/default/${name}`)
  return {
    node,
    call,
    file,
    upload: (name, text) => call('upload', { file: { name, text } }),
    start: (verb = 'run', input = {}) => call(verb, { name: 'r', wait: true, ...input }),
    total: (name = 'out.csv') => Number(readFileSync(file(name), 'utf8').split('\n')[1]),
  }
}

test.for([
  ['csv', error, 'none of the columns'],
  ['csv', 'id,amount\n', 'no rows'],
  ['csv', 'id,amount\n,\n', 'no rows'],
  ['csv', '', 'no rows'],
  ['csv', 'Service unavailable\nTry again later\n', 'none of the columns'],
  ['json', error, 'none of the columns'],
  ['json', '[]', 'no rows'],
  ['jsonl', error, 'none of the columns', { types: { amount: 'BIGINT' } }],
])('a %s series refuses %j until it is accepted', async ([format, bad, problem, options]) => {
  const good = (id) => (format === 'csv' ? `id,amount\n${id},10\n` : JSON.stringify({ id, amount: 10 }))
  const { upload, start, total } = await serve(report({ path: `s_*.${format}`, series: true, ...options }))
  for (const day of [1, 2, 3]) await upload(`s_${day}.${format}`, good(day))
  await start()
  // Over a good day, and then the same file as a new day.
  for (const [day, before] of [
    [1, 30],
    [4, 20],
  ]) {
    await upload(`s_${day}.${format}`, bad)
    const { number, fault } = await start()
    expect(fault).toMatchObject({ code: 'rows-missing' })
    expect(fault.message).toContain(`: s_${day}.${format} has ${problem}`)
    expect(total()).toBe(before)
    expect(await start('rerun', { run: number, accept: true })).toMatchObject({ status: 'succeeded' })
    expect(total()).toBe(20)
  }
  await upload(`s_5.${format}`, good(5))
  expect([(await start()).status, total()]).toEqual(['succeeded', 30])
})

test('allowEmpty permits a header, but no error', async () => {
  const { run, put } = project({ 's_1.csv': 'id,amount\n1,5\n', 's_2.csv': 'id,amount\n' })
  const pipeline = report(series, { allowEmpty: true })
  expect(await run(pipeline)).toMatchObject({ status: 'succeeded', warnings: [] })
  put('s_3.csv', error)
  expect((await run(pipeline)).fault?.message).toContain('s_3.csv has none')
})

test('a replaced upload is kept until a run accepts its successor, or the file is deleted', async () => {
  const { upload, start, call, file } = await serve(report(series))
  const kept = async () => {
    const { previous = [] } = (await call('file list')).files.find(({ path }) => path === 's_1.csv')
    return previous.map(({ path }) => readFileSync(file(path), 'utf8'))
  }
  const good = 'id,amount\n1,5\n'
  await upload('s_1.csv', good)
  await upload('s_2.csv', 'id,amount\n2,5\n')
  await start()
  for (let count = 0; count < 12; count++) await upload('s_1.csv', error)
  await start()
  expect(await kept()).toEqual([good, ...Array(9).fill(error)])
  await upload('s_1.csv', 'id,amount\n1,6\n')
  await start()
  expect(await kept()).toEqual([])
  await upload('s_1.csv', error)
  await call('file delete', { path: 's_1.csv' })
  expect(readdirSync(file('.replaced'))).toEqual([])
})

test('a rerun does not undo a newer run, unless it has its own target', async () => {
  const { upload, start, call, total, file } = await serve({
    params: { to: 'out' },
    ...report({ path: 'in.csv' }, {}, { path: '${params.to}.csv' }),
  })
  await upload('in.csv', 'id,other\n1,5\n')
  await start()
  await start('run', { params: { to: 'own' } })
  await upload('in.csv', 'id,amount\n1,7\n')
  await start()
  await expect(start('rerun', { run: 1 })).rejects.toThrow('Run 3 has a newer result than run 1')
  const definition = report({ path: 'in.csv', header: true }, {}, { path: '${params.to}.csv' })
  await call('save', { definition: JSON.stringify({ name: 'r', params: { to: 'out' }, ...definition }) })
  expect((await start('rerun', { run: 2 })).status).toBe('succeeded')
  expect([total(), existsSync(file('own.csv'))]).toEqual([7, true])
  expect(await call('results')).toMatchObject([{ run: 3, failed: undefined }])
})

test.skipIf(python === undefined)('a reader gets one notice for a series of failures', async () => {
  const port = await freePort()
  const mails = await startMailServer(port)
  const { upload, start, call } = await serve(report(series), { alerts: [smtpTarget(port)] })
  await call('notify', { name: 'r', results: true, to: ['ada@example.com'] })
  await upload('s_1.csv', 'id,amount\n1,5\n')
  await start()
  await upload('s_2.csv', 'id,amount\n1,"secret\n')
  await start()
  await start()
  await upload('s_2.csv', 'id,amount\n2,5\n')
  await start()
  const to = (name) =>
    mails()
      .filter((mail) => mail.includes(`To: ${name}@`))
      .map((mail) => mail.replaceAll(/=\r?\n/g, ''))
  await expect.poll(() => [to('ada').length, to('ops').length], eventually).toEqual([3, 2])
  expect(to('ada').map((mail) => mail.includes('not updated since'))).toEqual([false, true, false])
  expect(to('ada')[1]).not.toMatch(/s_2|xlsx/)
  expect(to('ops')[0]).toContain('the task "sales", with the file "s_2.csv')
  expect(mails().join()).not.toContain('secret')
})

test('a run says that its URL is silent, and its alert names the connection', async () => {
  const alerts: string[] = []
  const hook = await api(({ body }) => alerts.push(body))
  const answer = Promise.withResolvers()
  let isSilent = false
  const url = await api((_, response) =>
    isSilent ? answer.promise.then(() => void response.writeHead(404)) : 'id,amount\n1,5\n',
  )
  const { node, call, start } = await serve(report(series), { alerts: [{ type: 'webhook', url: hook }] })
  await node.apps.call('connector save', {
    name: 'shop',
    connector: 'http-file',
    options: { url: `${url}/a.csv` },
  })
  const pipeline = { name: 'r', retry: { attemptsMax: 1 }, ...report({ connection: 'shop' }) }
  await call('save', { definition: JSON.stringify(pipeline) })
  isSilent = true
  await start('run', { wait: false })
  await expect
    .poll(async () => (await call('status', { name: 'r' })).tasks[0]?.waitingFor, eventually)
    .toBe(`a response from ${new URL(url).host}`)
  answer.resolve(undefined)
  await expect
    .poll(() => alerts.join(), eventually)
    .toMatch(/task \W+sales.*connection \W+shop.*refused the request/)
  expect(alerts.join()).not.toContain(new URL(url).host)
  expect(await node.apps.call('connector delete', { name: 'shop' })).toMatchObject({ pipelines: ['r'] })
})

test.for([
  ['Transactions Total', 5, 'a.csv'],
  ['Обороты за период', 3, 'a.csv'],
  ['Gesamtergebnis', 20_000, 'a.csv'],
  ['Alles', 40, 'a.xlsx'],
  ['Обороты за период', 40, 's_2.csv'],
])('asks about the last row "%s" after %i records in %s', async ([label, count, name]) => {
  const random = seededRandom(count)
  const { read, put, write } = project()
  async function store(file: string, hasTotal: boolean, error: number = 0) {
    const rows: { text: string; n: number; cents: number }[] = Array.from({ length: count }, (_, row) => ({
      text: `Zahlung ${file} ${row}`,
      n: 1 + Math.floor(random() * 9),
      cents: Math.floor(random() * 900_000) - 100_000,
    }))
    const sum = (key: 'n' | 'cents'): number => rows.reduce((total, row) => total + row[key], 0)
    if (hasTotal) rows.push({ text: label, n: sum('n') + error, cents: sum('cents') })
    const records = rows.map(({ cents, ...row }) => ({ ...row, amount: cents / 100 }))
    if (file.endsWith('xlsx')) return write({ path: file }, records)
    const lines = records.map(({ text, n, amount }) => `${text};${n};${amount.toFixed(2).replace('.', ',')}`)
    put(file, `text;n;amount\n${lines.join('\n')}\n`)
  }
  const others = name.startsWith('s_') ? ['s_1.csv', 's_3.csv'] : []
  const source = others.length > 0 ? series : { path: name }
  const records = count * (1 + others.length)
  for (const other of others) await store(other, false)
  await store(name, true)
  await expect(read(source)).rejects.toMatchObject({
    code: 'value-ambiguous',
    message: expect.stringContaining(label),
  })
  expect((await read({ ...source, footerRows: 1 })).rows).toHaveLength(records)
  expect((await read({ ...source, footerRows: 0 })).rows).toHaveLength(records + 1)
  await store(name, true, 1)
  expect((await read(source)).rows).toHaveLength(records + 1)
})

test('two records, zeros and a note below the total', async () => {
  const { read } = project({
    'two.csv': 'a,n\nx,1\ny,2\nz,3\n',
    'zeros.csv': 'a,n\nw,0\nx,0\ny,0\nz,0\n',
    'note.csv': 'a,n\nw,1 ₽\nx,2 ₽\ny,4 ₽\nall,7 ₽\n\nSource: bank\n',
  })
  expect((await read({ path: 'two.csv' })).rows).toHaveLength(3)
  expect((await read({ path: 'zeros.csv' })).rows).toHaveLength(4)
  await expect(read({ path: 'note.csv' })).rejects.toMatchObject({
    hint: expect.stringContaining('to 2 to skip'),
  })
})

test.for(['offsetParam', 'pageParam', 'token'])(
  'a deletion between pages loses no record: %s',
  async (style) => {
    const random = seededRandom(style.length)
    const records = []
    let [count, deletions] = [0, 0]
    const add = () =>
      records.push({ id: count, at: new Date(Date.UTC(2020, 0, 1 + Math.floor(count++ / 2))).toISOString() })
    const url = await api(({ url: { searchParams } }) => {
      const place = searchParams.get('p') ?? '0'
      const skip =
        style === 'token' ? Number(place.replace('t', '')) : Number(place) * (style === 'pageParam' ? 4 : 1)
      const listed = () =>
        records.filter(({ at }) => Date.parse(at) >= Date.parse(searchParams.get('since') ?? '2000'))
      if (skip === 4 && deletions-- > 0)
        records.splice(records.indexOf(listed()[Math.floor(random() * 4)]), 1)
      const items = listed().slice(skip, skip + 4)
      return style === 'token'
        ? { items, next_cursor: listed().length > skip + 4 ? `t${skip + 4}` : null }
        : { items }
    })
    const paging = style === 'token' ? { next: 'next_cursor', tokenParam: 'p' } : { [style]: 'p' }
    const source = { connector: 'http', url, cursor: 'at', cursorParam: 'since', ...paging }
    const { read } = project()
    const ids = []
    let checkpoint
    for (let run = 0; run < 8; run++) {
      if (run < 6) for (let added = 0; added < 10; added++) add()
      deletions = Number(run < 6)
      const result = await read(source, { checkpoint, loadId: `run${run}` })
      checkpoint = result.checkpoint
      ids.push(...result.rows.map(({ id }) => id))
    }
    expect(records.filter(({ id }) => !ids.includes(id))).toEqual([])
    expect(new Set(ids).size).toBe(ids.length)
    expect(checkpoint.cursor.value).toMatch(/^2020-01-29/)
  },
)

test('an increment cannot replace one target, and a schedule gets plain messages', async () => {
  const { environment } = project({ 'in.csv': 'id\n1\n' })
  async function problems(path, rest = {}) {
    const tasks = {
      a: { read: { path: 'in.csv', cursor: 'id' } },
      b: { inputs: ['a'], write: { path, mode: 'replace' } },
    }
    const { issues } = await validatePipeline({ name: 'p', tasks, ...rest }, { environment })
    return issues.map(({ severity, message }) => `${severity}: ${message}`).join()
  }
  expect(await problems('out.csv')).toMatch(/^error: Each run would replace/)
  const own = 'out-${run.id}.csv'
  expect(await problems(own)).toBe('')
  expect(await problems(own, { schedule: { cron: '7:30' } })).toContain('write 30 7 * * *')
  expect(await problems(own, { schedule: { cron: '0 7 * * *', timeZone: 'Berlin' } })).toContain(
    'Write Europe/Berlin',
  )
  expect(await problems(own, { schedule: { cron: '0 7 30 2 *' } })).toContain('never occurs')
})

test('a declared decimal takes a plus and one currency', async () => {
  const plain = Array.from({ length: 3000 }, (_, row) => `r${row};1,50\n`).join('')
  const { read } = project({
    'a.csv': `id;amount\n${plain}a;+50,00\nb;1 900 ₽\nc;-₽3,10\nd;(2,00 ₽)\n`,
    'mixed.csv': `id;amount\na;1,00 €\n${plain}b;2,00 $\n`,
    's_1.csv': 'id;amount\na;1,00 €\n',
    's_2.csv': 'id;amount\nb;2,00 $\n',
  })
  const types = { amount: 'DECIMAL(12,2)' }
  const { rows, rejected } = await read({ path: 'a.csv', types })
  expect([rows.slice(-5).map(({ amount }) => amount), rejected]).toEqual([[1.5, 50, 1900, -3.1, -2], []])
  for (const source of [{ path: 'mixed.csv' }, series])
    await expect(read({ ...source, types })).rejects.toThrow(/has amounts in . and in/)
})
