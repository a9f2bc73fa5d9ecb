// Queries run between writes, and are read page by page.
import { defineEntity, startNode } from 'troupe'
import { pick } from '../values.ts'
import { below, newFolder, outcomeOf, patient } from './support.ts'
import type { Run } from './support.ts'

const names = ['', 'a', 'ab', 'B', 'é', '😀', '10', '9']

export async function queries({ random, rounds, observe }: Run) {
  const item = defineEntity('item', {
    state: () => ({ name: '', rank: 0, tags: [] }),
    index: (state) => ({ ...state }),
    on: { set: (self, state) => void (self.state = state), remove: (self) => self.forget() },
  })
  await using node = await startNode({ data: newFolder(), threads: 0 })
  const [name, rank] = [() => pick(random, names), () => below(random, 9) / 2 - 1]
  const write = () => {
    const state = { name: name(), rank: random() < 0.1 ? null : rank(), tags: [name(), name()] }
    return node.entity(item, `k${below(random, 60)}`).ask(random() < 0.1 ? 'remove' : 'set', state, patient)
  }
  const comparison = (value) => ({ [pick(random, ['eq', 'ne', 'gt', 'gte', 'lt', 'lte'])]: value })
  const condition = () =>
    pick(random, [
      {},
      { name: comparison(name()) },
      { name: { prefix: name() } },
      { rank: comparison(rank()) },
      { rank: { in: [rank(), rank()] } },
      { tags: { contains: name() } },
    ])
  async function pagesOf(query) {
    const { rows, groups, total, next } = await node.query(item, { ...query, ...patient })
    return [{ rows, groups, total }, ...(next ? await pagesOf({ ...query, after: next }) : [])]
  }
  await Promise.all(Array.from({ length: 80 }, write))
  for (let step = 0; step < 20 * rounds; step++) {
    const field = pick(random, ['name', 'rank'])
    const shape = pick(random, [
      {},
      { groupBy: field },
      { orderBy: field, descending: random() < 0.5, limit: 9 },
    ])
    const query = { where: { ...condition(), ...condition() }, ...shape }
    const before = await outcomeOf(pagesOf(query))
    await write()
    observe(JSON.stringify(query), [before, await outcomeOf(pagesOf(query))])
  }
}
