// Seeds the demo with a scheduled sales pipeline and a report that reads its result.
import { join } from 'node:path'
import { writeSalesSample } from './sample.ts'
import type { DemoContext } from 'troupe'

export const packages = ['@duckdb/node-api', 'write-excel-file']

const revenue = `name: revenue
description: Sums the loaded sales by country.
tasks:
  sales:
    read: { path: warehouse.sqlite, table: sales }
  totals:
    inputs: [sales]
    sql: SELECT country, sum(amount) AS revenue FROM sales GROUP BY country ORDER BY country
  report:
    inputs: [totals]
    write: { path: revenue.xlsx }
`

export function config({ dataDir }: Pick<DemoContext, 'dataDir'>): { files: string; artifacts: string } {
  return { files: join(dataDir, 'pipeline-files'), artifacts: join(dataDir, 'pipeline-artifacts') }
}

export async function seed(context: DemoContext): Promise<void> {
  const sales = await writeSalesSample(join(config(context).files, 'default'), 500)
  await context.call('connector save', {
    name: 'shop',
    connector: 'sqlite',
    options: { path: 'shop.sqlite' },
  })
  await context.call('pipeline save', { definition: `${sales}schedule: { cron: "*/2 * * * *" }\n` })
  await context.call('pipeline save', { definition: revenue })
  await context.call('pipeline run', { name: 'sales' })
}
