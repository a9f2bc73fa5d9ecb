// A generated report over a month of new, late, corrected, repeated and renamed files.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { serveInProcess, serveProcesses } from '../../../support/serve.ts'
import { restoredCopy } from '../../pipelines/restored-copy.ts'
import { finished, run, startModel } from '../analyst.ts'
import { draft, Expenses, linesOf, nameOf, renaming, request, splitByCard, timeZone } from './daily-files.ts'

test(
  'the report is right on each of 30 days, through a revision, a kill and a restore',
  { timeout: 600_000 },
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const model = cleanup.use(await startModel())
    const options = { apps: ['agents'], config: model.config }
    let [service] = cleanup.use(await serveProcesses({ ...options })).nodes
    const expenses = new Expenses(31)
    const upload = (name, text) => service.call('pipeline upload', { file: { name, text } })
    const remove = (path) => service.call('pipeline file delete', { path })
    const saved = (at) => service.call('pipeline show', { name: 'report', at })
    async function generate(input, answer) {
      model.answers(answer)
      const { id, error } = await finished(
        service,
        await service.call('agents start', { request, timeZone, ...input }),
      )
      expect(error).toBeUndefined()
      await service.call('pipeline approve', { id })
    }
    async function fails(cause) {
      const { number, fault } = await run(service, 'report')
      expect(fault.message).toContain(cause)
      return number
    }
    await upload(nameOf(1), expenses.write(1))
    await generate({ with: ['расходы_*.csv'] }, draft)

    const kinds = ['late', 'corrected', 'repeated', 'renamed', 'rival', 'plain']
    const plan = fc
      .sample(fc.shuffledSubarray(kinds, { minLength: kinds.length }), { seed: 31, numRuns: 6 })
      .flat()
    const late = []
    let isByCard = false
    for (let day = 2; day <= 30; day++) {
      const kind = day === 9 ? 'column' : plan[day]
      const copy = nameOf(day).replace('.csv', ' (1).csv')
      if (day % 5 === 0)
        for (const missed of late.splice(0)) await upload(nameOf(missed), expenses.write(missed))
      if (kind === 'late') late.push(day)
      else await upload(nameOf(day), expenses.write(day, kind === 'column' ? 'Стоимость' : undefined))
      if (kind === 'column')
        await generate(
          { revise: 'report', repair: await fails(`${nameOf(day)} has no column "Сумма"`) },
          renaming,
        )
      if (kind === 'corrected') await upload(nameOf(1), expenses.write(1))
      if (kind === 'repeated') await upload(copy, `\uFEFF${expenses.text(day).replaceAll('\n', '\r\n')}`)
      if (kind === 'renamed') {
        await run(service, 'report')
        await upload(`расходы_${day} марта.csv`, expenses.text(day))
        await remove(nameOf(day))
      }
      if (kind === 'rival') {
        await upload(copy, expenses.write(day))
        await fails(`${copy} may be another version of ${nameOf(day)}`)
        await remove(nameOf(day))
      }
      if (day === 12) await generate({ revise: 'report' }, splitByCard((await saved()).pipeline))
      if (day === 26) await service.call('pipeline save', { definition: (await saved(2)).text })
      if (day === 12 || day === 26) isByCard = !isByCard
      if (day === 15 || day === 20) await service.call('pipeline run', { name: 'report' })
      if (day === 15) {
        await service.kill()
        await service.restart()
      }
      if (day === 20) {
        const { data } = await restoredCopy(service.data)
        await service.kill()
        service = cleanup.use(await serveInProcess({ ...options, data }))
      }
      const { fault, warnings, anomalies } = await run(service, 'report')
      expect(fault, `day ${day}`).toBeUndefined()
      expect(
        anomalies.filter((text) => !text.startsWith('Seconds')),
        `day ${day}`,
      ).toEqual([])
      if (kind === 'repeated') expect(warnings.join()).toContain(`counted once: ${copy}`)
      const report = await service.fetch('/files/pipelines/default?path=output/report.csv')
      expect(linesOf(await report.text()), `day ${day}`).toEqual(expenses.report(isByCard))
    }
  },
)

test('a report on daily snapshots is right for each of 30 days, although only the names have the day', async () => {
  await using model = await startModel()
  await using service = await serveInProcess({ apps: ['agents'], config: model.config })
  const expected = []
  // With three values, most days equal an earlier one.
  for (const [index, tea] of fc.sample(fc.nat(2), { seed: 31, numRuns: 30 }).entries()) {
    const day = `2026-03-${String(index + 1).padStart(2, '0')}`
    for (const suffix of index % 7 === 3 ? ['', ' (1)'] : [''])
      await service.call('pipeline upload', {
        file: { name: `stock_${day}${suffix}.csv`, text: `item,units\ntea,${tea}\nrice,5\nsalt,6\n` },
      })
    expected.push({ day, units: tea + 11 })
    if (index === 0) {
      model.answers({
        name: 'stock',
        sql: 'SELECT _file[7:16]::DATE AS day, sum(units) AS units FROM stock GROUP BY 1 ORDER BY 1',
      })
      const input = { request: 'Units by day', with: ['stock_*.csv'], explore: false }
      const { id } = await finished(service, await service.call('agents start', input))
      await service.call('pipeline approve', { id })
    }
    expect(
      (await run(service, 'stock')).anomalies.filter((text) => !text.startsWith('Seconds')),
      day,
    ).toEqual([])
    expect(
      (await service.call('connector preview', { source: { path: 'output/stock.csv' }, limit: 100 })).rows,
    ).toEqual(expected)
  }
  expect(JSON.stringify(model.seen)).toContain('stock_9999-99-99.csv')
  expect(JSON.stringify(model.seen)).not.toContain('2026-03')
})
