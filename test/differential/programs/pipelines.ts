// A pipeline reads generated tables, and loads one of them.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { previewSource, runPipelineFile, validatePipeline } from 'troupe/pipelines'
import { pick } from '../values.ts'
import { newFolder, outcomeOf } from './support.ts'
import { generateTables } from './tables.ts'
import type { Run } from './support.ts'

const definition = `name: load
tasks:
  rows: { read: { path: table.csv } }
  copy: { inputs: [rows], write: { path: out.sqlite, table: copied, mode: replace } }`

const tableIn = (source) => outcomeOf(previewSource(source).then(({ columns, rows }) => ({ columns, rows })))

export async function pipelines({ random, rounds, observe }: Run) {
  const malformed = join(newFolder(), 'malformed.csv')
  writeFileSync(malformed, 'item,n\n"a\nb",1\nc,2,3\nd,4\n')
  observe('the reason of a malformed row', (await previewSource({ path: malformed })).rejected)
  const manual = 'name: manual\nschedule: { cron: 0 0 30 2 * }\ntasks: { wait: { waitMs: 0 } }'
  observe('the issues of a schedule that never occurs', (await validatePipeline(manual)).issues)
  for (let round = 0; round < rounds; round++) {
    const [folder, tables] = [newFolder(), generateTables(random)]
    const [path, file, target] = ['table.csv', 'load.yaml', 'out.sqlite'].map((name) => join(folder, name))
    const [loaded] = pick(random, tables)
    writeFileSync(file, definition)
    for (const [trait, text] of tables) {
      writeFileSync(path, text)
      observe(`${trait}, read from ${JSON.stringify(text)}`, await tableIn({ path }))
      if (trait !== loaded) continue
      const status = await outcomeOf(runPipelineFile(file).then((run) => run.status))
      observe(`${trait}, loaded`, [status, await tableIn({ path: target, table: 'copied' })])
    }
  }
}
