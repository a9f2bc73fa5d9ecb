// A cluster with real keys and disks. The first node runs in this process and the others in subprocesses.
import { join } from 'node:path'
import { foundBenchCluster, joinBenchCluster, passphrase } from './trust.ts'
import { Subprocess } from './subprocess.ts'
import { startBenchNode } from './bench-node.ts'
import { temporaryFolder } from '../journal/folder.ts'
import type { BenchNode } from './bench-node.ts'
import type { Cluster } from '../../node/cluster/cluster.ts'
import type { Node } from 'troupe'

/** Timeout of `until`. */
const untilMsMax = 60_000

/** Network options of a joining node. */
export interface JoinOptions {
  readonly listen?: readonly string[]
  /** If set, the node gets its own network namespace, which this hook must connect. */
  readonly connect?: (pid: number) => void
}

export class BenchCluster {
  readonly node: Node
  readonly cluster: Cluster
  readonly #base: string
  readonly #joined = new Set<string>()
  readonly #hasJournals: boolean

  private constructor(base: string, { node, cluster }: BenchNode, hasJournals: boolean) {
    this.#base = base
    this.#hasJournals = hasJournals
    this.node = node
    this.cluster = cluster
  }

  /** @param listen default a free port of this machine @param hasJournals whether its nodes keep durable actors */
  static async found(listen?: readonly string[], hasJournals = false): Promise<BenchCluster> {
    const base = temporaryFolder()
    await foundBenchCluster(join(base, 'a'))
    const options = {
      name: 'a',
      folder: join(base, 'a'),
      passphrase,
      seeds: [],
      ...journalIn(base, 'a', hasJournals),
    }
    const founder = await startBenchNode({ ...options, ...(listen && { listen }) })
    return new BenchCluster(base, founder, hasJournals)
  }

  /** Starts a node process and resolves when the first node sees it as up. */
  async join(name: string, { listen, connect }: JoinOptions = {}): Promise<Subprocess> {
    const folder = join(this.#base, name)
    const seeds = this.#addresses()
    if (!this.#joined.has(name)) {
      await joinBenchCluster(folder, join(this.#base, 'a'), seeds)
      this.#joined.add(name)
    }
    const hasOwnNetns = connect !== undefined
    const subprocess = await Subprocess.start({
      entry: 'node-entry',
      input: {
        name,
        folder,
        passphrase,
        seeds,
        ...journalIn(this.#base, name, this.#hasJournals),
        ...(listen && { listen }),
      },
      hasOwnNetns,
      ...(connect && { prepared: connect }),
    })
    const number = await subprocess.next<number>()
    await this.until(() => this.cluster.facts.member(number)?.status === 'up')
    return subprocess
  }

  /** Resolves when a condition on the cluster state holds. @throws on timeout */
  async until(isSo: () => boolean): Promise<void> {
    if (isSo()) return
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const look = (): void => {
      if (isSo()) resolve()
    }
    const unwatch = this.cluster.councilClient.directory.watch(look, look)
    const late = setTimeout(() => reject(new Error('timed out waiting for the cluster state')), untilMsMax)
    try {
      await promise
    } finally {
      clearTimeout(late)
      unwatch()
    }
  }

  /** The current member number of the named node. */
  numberOf(name: string): number {
    const member = this.cluster.facts.memberByName(name)
    if (member === undefined) throw new Error(`there is no node "${name}"`)
    return member.number
  }

  #addresses(): readonly string[] {
    return this.cluster.facts.member(this.cluster.member)?.addresses ?? []
  }
}

function journalIn(base: string, name: string, hasJournals: boolean): { readonly journal?: string } {
  return hasJournals ? { journal: join(base, `${name}-journal`) } : {}
}
