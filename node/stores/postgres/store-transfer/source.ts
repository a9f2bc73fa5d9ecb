// Opens the folders of a stopped node or cluster, and finds the authoritative copy of each actor.
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { readIdentity, readIdSecret } from '../../../journal/log/identity-file.ts'
import { openSystemJournal } from '../../../journal/system-journal.ts'
import { isNewer, versionOf } from '../../../cluster/mirrors/resume-point.ts'
import { SystemClock } from '../../../platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { findMissingData, inSyncNodes, readClusterState } from './cluster-state.ts'
import { headsBelow } from '../../../journal/heads-below.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Journal, JournalHead } from '../../../../runtime/contracts/journal.ts'

const recentRecords = 10_000

export interface SourceNode {
  readonly name: string
  readonly journal: Journal
  /** Of a node without a cluster. */
  readonly idSecret?: string | undefined
}

export interface Source {
  readonly nodes: readonly SourceNode[]
  /** Undefined for a standalone node. */
  readonly facts: ClusterFacts | undefined
  /** The identity app's key, if it is kept in a file. */
  readonly appKey: string | undefined
}

export interface ActorCopy {
  readonly node: SourceNode
  readonly head: JournalHead
}

/**
 * @param folders data, journal and cluster folders, in any order
 * @param cleanup receives the journals, whose locks keep the nodes from starting
 * @throws {Fault} `migration-refused` `folder-locked` `journal-damaged` `council-damaged`
 */
export async function openSource(folders: readonly string[], cleanup: AsyncDisposableStack): Promise<Source> {
  const nodes: SourceNode[] = []
  const councils: string[] = []
  const keys = new Set<string>()
  for (const folder of new Set(folders.map((one) => resolve(one)))) {
    const node = (await openNode(join(folder, 'journal'))) ?? (await openNode(folder))
    if (node !== undefined) nodes.push(cleanup.adopt(node, ({ journal }) => journal.close()))
    const keyFile = [
      join(folder, 'apps'),
      `${folder}-apps`,
      ...(basename(folder) === 'journal' ? [join(folder, '../apps')] : []),
    ]
      .map((apps) => join(apps, 'identity/cluster.key'))
      .find(existsSync)
    if (keyFile !== undefined) keys.add((await readFile(keyFile, 'utf8')).trim())
    if (existsSync(join(folder, 'council'))) councils.push(join(folder, 'council'))
    else if (node === undefined && keyFile === undefined)
      throw incomplete(`"${folder}" has no journal or council log`)
  }
  if (nodes.length === 0) throw incomplete('no folder has a journal')
  if (keys.size > 1) throw incomplete('the folders have different identity keys')
  const facts = await readClusterState(councils)
  const problem = findMissingData(facts, nodes)
  if (problem !== undefined) throw incomplete(problem)
  for (const { name, journal } of facts === undefined ? nodes : [])
    if (await hasReplicas(journal))
      throw incomplete(`"${name}" is a cluster member, but no folder has a council log`)
  return { nodes, facts, appKey: [...keys][0] }
}

/** Each actor once. Projection checkpoints and erasure lists of a cluster are left out, since they are local to a node. */
export async function* actorsOf(source: Source): AsyncGenerator<ActorCopy, void, void> {
  for (const node of source.nodes) {
    for await (const head of headsBelow(node.journal)) {
      if (source.facts !== undefined && head.id.startsWith('$')) continue
      if ((await newestCopy(source, head.id)) === node) yield { node, head }
    }
  }
}

export async function newestCopy({ nodes, facts }: Source, id: string): Promise<SourceNode | undefined> {
  if (facts === undefined) return nodes[0]
  const inSync = inSyncNodes(facts, id)
  let newest: SourceNode | undefined
  let newestVersion = { epoch: -1, records: 0 }
  for (const node of nodes.filter(({ name }) => inSync.length === 0 || inSync.includes(name))) {
    const head = await node.journal.head(id)
    const [last] = head === undefined ? [] : await node.journal.read(id, head.seq, 1)
    if (last === undefined || !isNewer(versionOf(last), newestVersion)) continue
    newest = node
    newestVersion = versionOf(last)
  }
  return newest
}

/** Recent copies of other nodes' records show that a journal is only a part of the data. */
async function hasReplicas(journal: Journal): Promise<boolean> {
  for (let from = Math.max(1, journal.tip - recentRecords); from < journal.tip;) {
    const { records, next } = await journal.feed(from, { countMax: 16 })
    // A journal that was copied from a store has empty tombstones.
    if (records.some(({ isCopy, body }) => isCopy === true && body.byteLength > 0)) return true
    from = next
  }
  return false
}

async function openNode(folder: string): Promise<SourceNode | undefined> {
  const name = (await readIdentity(new SystemDurableDisk(), folder))?.node
  if (name === undefined) return undefined
  const idSecret = await readIdSecret(new SystemDurableDisk(), folder)
  return { name, idSecret, journal: await openSystemJournal(folder, { name, clock: new SystemClock() }) }
}

function incomplete(reason: string): Fault {
  return new Fault('migration-refused', `Cannot migrate: ${reason}`, {
    hint: 'Stop all nodes of one cluster, and pass every folder that they use as --data, --journal or --cluster.',
  })
}
