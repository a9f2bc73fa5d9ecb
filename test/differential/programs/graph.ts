// The graph imports generated tables, once and repeatedly.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { app } from 'troupe/graph'
import { pick } from '../values.ts'
import { newFolder } from './support.ts'
import { generateTables } from './tables.ts'
import type { Run } from './support.ts'

export async function graph({ random, rounds, observe }: Run) {
  await using node = await startNode({ data: newFolder(), threads: 0, apps: [app] })
  const call = (command: string, input: object) => node.apps.call(`graph ${command}`, input)
  const rowsOf = async (query: object) => (await call('query', { query })).rows.map(Object.values)
  let cases = 0

  /** The cases share a graph, so each gives its nodes a prefix in place of "n". */
  function newCase() {
    const [folder, prefix] = [newFolder(), `case-${letters(cases++)}-`]
    const where = [['a', 'startsWith', prefix]]
    async function load(file: string, text: string) {
      writeFileSync(join(folder, file), text.replaceAll(/\bn(?=\d)/g, prefix))
      const { added, updated, unchanged, edges, problems } = await call('import', {
        path: join(folder, file),
      })
      const nodes = await rowsOf({
        match: [{ node: 'a' }],
        where,
        select: ['a', 'a.title', 'a.tags', 'a.properties'],
        order: ['a'],
      })
      const links = await rowsOf({
        match: [{ from: 'a', to: 'b', as: 'e' }],
        where,
        select: ['a', 'b', 'e.km'],
        order: ['a', 'b'],
      })
      return { rows: added + updated + unchanged, edges, problems: problems.length, nodes, links }
    }
    return { load, prefix }
  }
  const staff = () => {
    const cells = () =>
      [
        ['Cook', 'Clerk'],
        ['', 'sales', 'on-call', 'sales on-call'],
        ['', 12, 14],
      ].map((choices) => pick(random, choices))
    return `id,title,tags,room\nn1,${cells().join()}\nn2,${cells().join()}\n`
  }

  for (let round = 0; round < rounds; round++) {
    for (const [trait, text] of generateTables(random))
      observe(`${trait}, in ${JSON.stringify(text)}`, await newCase().load('table.csv', text))
    for (const [trait, files] of Object.entries({ 'its name': ['a'], 'other names': ['a', 'b', 'c', 'd'] })) {
      const { load } = newCase()
      for (let step = 0; step < 10; step++) {
        const [file, text] = [`${pick(random, files)}.csv`, staff()]
        observe(`a refresh under ${trait}, ${file} with ${JSON.stringify(text)}`, await load(file, text))
      }
    }
    const { load, prefix } = newCase()
    await load('towns.csv', 'id,size\nn1,1\nn2,2\n')
    for (let step = 0; step < 5; step++) {
      const text = `from,to,km\nn1,n2,${pick(random, [1, 1, 2])}\n`
      observe(`edges after ${step === 0 ? 'no' : 'an'} edit`, await load('routes.csv', text))
      const edit = pick(random, [{ op: 'unlink' }, { op: 'link', properties: { km: 9 } }])
      await call('update', {
        operations: [{ ...edit, from: `${prefix}1`, type: 'related', to: `${prefix}2` }],
      })
    }
    observe('a second table with other columns', (await load('mayors.csv', 'id,mayor\nn1,Ada\n')).nodes)
  }
}

/** Digits early in a name would make it look like an amount. */
const letters = (number: number) => String(number).replaceAll(/\d/g, (digit) => 'abcdefghij'[digit])
