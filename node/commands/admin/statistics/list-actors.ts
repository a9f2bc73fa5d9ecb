// Pages through the actors of a cluster without transferring the rows outside the page.
import { nodeActors, parseScan } from './actor-scan.ts'
import { queryNodes } from './node-query.ts'
import type { ActorPage, ActorQuery, ActorStatistics } from './statistics.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Scan } from './actor-scan.ts'

/** Actors up to which a list is ordered by root path, supervisors first. A longer list is ordered by node, thread and start. */
const alphabeticalActorsMax = 500

interface Scanned extends ActorPage {
  readonly threads: readonly { readonly node: string; readonly source: number; readonly total: number }[]
}

export async function findActor(node: CommandNode, path: string): Promise<ActorStatistics | undefined> {
  return (await scanNodes(node, parseScan({ path }))).actors[0]
}

export async function listActors(node: CommandNode, query: ActorQuery): Promise<ActorPage> {
  const scan = parseScan(query)
  const { sort, offset, limit } = scan
  const sorted = async (
    rows: number,
    compare: (a: ActorStatistics, b: ActorStatistics) => number,
  ): Promise<ActorPage> => {
    const { actors, total, incomplete } = await scanNodes(
      node,
      parseScan({ ...scan, offset: 0, limit: rows }),
    )
    return { actors: actors.toSorted(compare).slice(offset, offset + limit), total, incomplete }
  }
  if (sort !== undefined) return await sorted(offset + limit, (a, b) => b[sort] - a[sort])

  const counted = await scanNodes(node, { ...scan, limit: 0 })
  if (counted.total <= alphabeticalActorsMax) {
    const { compare } = new Intl.Collator('en', { numeric: true })
    return await sorted(
      alphabeticalActorsMax,
      (a, b) => Number(isInTree(b)) - Number(isInTree(a)) || compare(a.root, b.root),
    )
  }
  const requests: Promise<Scanned>[] = []
  let start = 0
  for (const { node: name, source, total } of counted.threads) {
    const from = Math.max(0, offset - start)
    const to = Math.min(total, offset + limit - start)
    if (from < to)
      requests.push(scanNodes(node, { ...scan, node: name, source, offset: from, limit: to - from }))
    start += total
  }
  const pages = await Promise.all(requests)
  return {
    actors: pages.flatMap(({ actors }) => actors),
    total: counted.total,
    incomplete: [...new Set([counted, ...pages].flatMap(({ incomplete }) => incomplete))],
  }
}

function isInTree({ depth, children }: ActorStatistics): boolean {
  return depth > 0 || children > 0
}

async function scanNodes(node: CommandNode, scan: Scan): Promise<Scanned> {
  const answers = await queryNodes(node, nodeActors, scan, scan.node)
  const threads = answers.flatMap(({ node: name, data }) =>
    (data?.parts ?? []).map((part) => Object.assign(part.data, { node: name, thread: part.slot })),
  )
  const all = threads.flatMap(({ rows, node: name, thread }) =>
    rows.map((row) => Object.assign(row, { node: name, thread })),
  )
  // An actor that has moved between two answers is in both.
  const actors = [...new Map(all.map((row) => [row.path, row])).values()]
  return {
    threads,
    actors,
    total: threads.reduce((sum, { total }) => sum + total, actors.length - all.length),
    incomplete: answers.filter(({ data }) => data?.silent.length !== 0).map((answer) => answer.node),
  }
}
