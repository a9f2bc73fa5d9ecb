// Plays events on one entity of three simulated nodes. A is its first owner, B is A's mirror, and C has no copy.
import { vi } from 'vitest'
import { shardKey } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { journalOf, ShelfCluster } from '../replica-reads/shelf-cluster.ts'
import type { Player } from './transcript.ts'

const [type, key] = ['shelf', 'r-0']
const path = `${type}/${key}`

export async function clusterPlayer(): Promise<Player> {
  const cluster = await ShelfCluster.open({ mirrors: 1 })
  const [first, second, third] = new Set([...cluster.holdersOf(path), ...cluster.running])
  const names = new Map(Object.entries({ A: first.name, B: second.name, C: third.name }))
  const letterOf = (name: string): string => [...names].find(([, one]) => one === name)![0]
  const nodeOf = (letter: string) => cluster.running.find(({ name }) => name === names.get(letter))
  const listed = (some: readonly string[]): string => some.map(letterOf).toSorted().join(' ')
  let writing: Promise<unknown> = Promise.resolve()
  let heal = (): void => undefined

  async function query(letter: string): Promise<string> {
    const reader = nodeOf(letter)
    using calls = vi.spyOn(reader.cluster.calls, 'send')
    const { rows } = await cluster.through(reader.node.queries.query(type, { keys: [key] }))
    const asked = calls.mock.calls.flatMap(([member, method]) =>
      method === 'tenureQuery' || method === 'query' ? reader.cluster.facts.member(member).name : [],
    )
    return `[${rows[0].fields.items}], ${asked.length === 0 ? `read on ${letter}` : `asked ${listed(asked)}`}`
  }

  async function state(): Promise<string[]> {
    const [owner] = cluster.nodesOf(path)
    const { reads, commitStatus } = owner.cluster.mirrors
    const shard = shardKey(owner.cluster.facts.shardOf(path).shard)
    const records: string[] = []
    for (const letter of names.keys()) {
      const node = nodeOf(letter)
      const head = node && (await cluster.through(journalOf(node).head(path)))
      records.push(`${letter} ${node === undefined ? 'down' : (head?.seq ?? 0)}`)
    }
    const inherited = reads.areCommitted({ type, paths: [path] }) ? 'committed' : 'may be uncommitted'
    const { phase } = commitStatus.statusOf(shard)
    return [
      `owner ${letterOf(owner.name)}; in sync ${listed(cluster.inSyncOf(owner, path))}; records ${records.join(', ')}`,
      `in flight ${reads.inFlight(type).size}; inherited records ${phase}, ${inherited}; copies ${reads.isMatched(shard) ? 'matched' : 'not matched'}`,
    ]
  }

  return {
    state,
    events: [
      [/^(\w) queries$/, query],
      [/^all nodes read for a while$/, () => cluster.warmUp()],
      [
        /^(\w) adds (\w+)$/,
        async (on, item) => void (await cluster.through(cluster.add(nodeOf(on), path, item))),
      ],
      [
        /^(\w) begins to add (\w+), and the disk of (\w) is slow$/,
        async (on, item, slow) => {
          heal = cluster.slowSyncs(nodeOf(slow), 300)
          writing = cluster.add(nodeOf(on), path, item)
          await cluster.advance(20)
        },
      ],
      [/^the write is acknowledged$/, () => cluster.through(writing).then(heal)],
      [
        /^A crashes while it adds stranded, which only B stores, and B takes over$/,
        async () => {
          await cluster.strandRecord(path, ['A', 'B', 'C'].map(nodeOf))
          await cluster.advance(5_000)
        },
      ],
      [
        /^(\w) crashes, and (\w) starts again$/,
        async (lost, back) => {
          cluster.kill(names.get(lost))
          await cluster.startNode(names.get(back))
          await cluster.advance(10_000)
        },
      ],
    ],
  }
}
