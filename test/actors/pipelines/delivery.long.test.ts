// A report stays intact and reaches its readers through a crash, on one node, on three, and on PostgreSQL.
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { freePort } from '../../support/programs.ts'
import { serveProcesses } from '../../support/serve.ts'
import { eventually, project } from './fixtures.ts'
import {
  messageIdOf,
  python,
  run,
  smtpTarget,
  startMailServer,
  tokenOf,
  totals,
  workbookOf,
} from './mailed-report.ts'

test.for([
  { count: 1, hasDatabase: false, runs: 110 },
  { count: 3, hasDatabase: false, runs: 3 },
  { count: 3, hasDatabase: true, runs: 3 },
])(
  'waiting emails and the last good result outlast a crash: %j',
  { timeout: 400_000 },
  async ({ count, hasDatabase, runs }, { skip }) => {
    skip(
      python === undefined || (hasDatabase && postgresBin() === undefined),
      'needs aiosmtpd and PostgreSQL',
    )
    const [port, files] = [await freePort(), project()]
    await using database = hasDatabase ? await startPostgres() : undefined
    const pipelines = { files: files.folder, artifacts: files.path('artifacts'), alerts: [smtpTarget(port)] }
    const options = { apps: ['pipelines'], config: { pipelines } }
    await using cleanup = new AsyncDisposableStack()
    const nodes = database ? [] : cleanup.use(await serveProcesses({ ...options, count })).nodes
    for (const name of database ? ['n1', 'n2', 'n3'] : []) {
      const env = {
        TROUPE_STORE: database!.url,
        TROUPE_CLUSTER_SECRET: 'a secret that is only for this test of emails',
      }
      const started = cleanup.use(await serveProcesses({ ...options, env, args: [`--name=${name}`] }))
      nodes.push({ ...started.nodes[0]!, name })
    }
    let service = nodes[0]!
    await run(service)
    await service.call('pipeline notify', { name: 'sales', to: ['boss@example.com'], results: true })
    for (let done = 0; done < runs; done++) await service.call('pipeline run', { name: 'sales', wait: true })
    const reader = await tokenOf(service, 'pipeline-result-reader@default')

    const { node: owner } = await service.call('info', { actor: 'pipeline-alert/default.sales.results' })
    const victim = nodes.find(({ name }) => name === owner) ?? service
    await victim.kill()
    if (count === 1) await victim.restart()
    else service = nodes.find((node) => node !== victim)!
    const mails = await startMailServer(port)
    const received = () => mails().filter((mail) => mail.includes('To: boss@example.com'))
    const results = () => received().filter((mail) => mail.includes('sales.xlsx'))
    await expect.poll(() => results().length, { ...eventually, timeout: 200_000 }).toBe(runs)

    expect((await run(service, 'city,amount,secret\n')).fault?.code).toBe('rows-missing')
    await expect.poll(() => mails().join(), eventually).toContain('(rows-missing)')
    expect(await service.call('pipeline results', {}, reader)).toMatchObject([
      { run: runs + 1, failed: expect.any(String) },
    ])
    const response = await service.fetch(
      '/files/pipelines/default/result?name=sales&format=json&task=load&rows=result',
      {
        headers: { authorization: `Bearer ${reader}` },
      },
    )
    expect((await response.json()).rows).toEqual(totals)
    expect(files.sql('default/out.sqlite', 'SELECT * FROM totals')).toEqual(totals)
    expect([results().length, new Set(results().map(messageIdOf)).size]).toEqual([runs, runs])
    await expect
      .poll(() => received().filter((mail) => !mail.includes('sales.xlsx')), eventually)
      .toEqual([expect.stringContaining('not updated since')])
    files.put('mailed.xlsx', workbookOf(results()[0]!))
    expect((await files.read({ path: 'mailed.xlsx' })).rows).toEqual(totals)
  },
)
