// Starts a production node: validates options and opens the journal, definitions, threads and cluster.
import { outsideOfActors } from '../runtime/cell/context.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { journalOfData } from './stores/backup/data-journal.ts'
import { Node } from './node.ts'
import { requireNodeJs } from './platform/require-node.ts'
import { SystemClock } from './platform/system/system-clock.ts'
import { SystemRandom } from './platform/system/system-random.ts'
import { monitorMainHeap, systemHeapMonitor } from './hosting/system-heap.ts'
import { compiled } from '../runtime/definitions/definition.ts'
import { loadedApps } from './apps/app.ts'
import { newIdSecret } from '../runtime/durable/keys/id-secret.ts'
import { leakRecoveryOf } from './node-leaks.ts'
import { killProgramsAtExit } from './platform/resources/orphaned-programs.ts'
import { holdingLabel } from './features/work-hold.ts'
import { formatLevelCall } from './cluster/consensus/council-calls.ts'
import type { ClusterOptions } from './cluster/cluster-options.ts'
import type { StoreOptions } from './store-options.ts'
import type { HeapMonitor } from './hosting/threads/heap-monitor.ts'
import type { Clock } from '../runtime/contracts/clock.ts'
import type { NodeContracts, NodeOptions } from './node-options.ts'
import type { Threads } from '../runtime/contracts/threads.ts'

/** The longest time for which past states are kept. */
export const historyKeepMsMax = 315_360_000_000

/**
 * Starts a node.
 * @throws {Fault} `option-unknown` `name-invalid`
 * @throws {Fault} `folder-locked` `journal-foreign` `journal-newer` `journal-damaged` `disk-failed` from `journal`
 * @throws {Fault} `file-unloadable` `file-empty` `definition-taken` from `load`
 * @throws {Fault} `trust-missing` `passphrase-wrong` `address-unusable` `cluster-unreachable` `name-taken` from `cluster`
 * @throws {Fault} `store-invalid` `store-unavailable` `store-denied` `store-newer` `cluster-secret-wrong` from `store`
 * @example
 * await using node = await startNode({ name: 'amsterdam' })
 */
export function startNode(options: NodeOptions = {}): Promise<Node> {
  return openNode(options)
}

interface Purpose {
  /** See `ListedTypes`. */
  readonly requiresListing?: boolean
  /** The node runs one command. It holds its work, unless it finds that the service is running. */
  readonly isForCommand?: boolean
  /** That command changes nothing, so the journal keeps its format. */
  readonly keepsFormat?: boolean
}

/** @internal */
export async function openNode(
  given: NodeOptions,
  {
    requiresListing = given.data !== undefined && (given.apps?.length ?? 0) > 0,
    isForCommand = false,
    keepsFormat = false,
  }: Purpose = {},
  limits: Pick<NodeContracts, 'cachedRowBytesMax'> = {},
): Promise<Node> {
  requireNodeJs()
  checkOptions(given)
  const options = isForCommand || given.holdWork === true ? holding(given, isForCommand) : given
  if (options.cluster !== undefined)
    (await import('./enter-cluster.ts')).requireClusterFolder(options.cluster)
  killProgramsAtExit()
  const clock = new SystemClock()
  const monitor = systemHeapMonitor()
  const threads =
    options.threads === undefined || options.threads === 0
      ? {}
      : { threads: await systemThreads(clock, monitor) }
  const store =
    options.store === undefined
      ? undefined
      : await (
          await import('./stores/postgres/store.ts')
        ).openStore(options.store, options, { mustBeStopped: given.holdWork === true && !isForCommand })
  const name = options.name ?? store?.defaultName ?? 'local'
  const journal = store?.contracts ?? (await openJournal(options, { name, clock, keepsFormat }))
  const onStopping = (): void => {
    stopMonitoring()
    monitor.onFull = (isFull) => node.entityManager.setMemoryFull(isFull, name)
    leaks.setFull(false)
    journal.onStopping?.()
  }
  const random = new SystemRandom()
  const node = await createNode(
    { ...options, name },
    {
      clock,
      random,
      idSecret: newIdSecret(random, clock.wall()),
      ...threads,
      ...journal,
      ...limits,
      onStopping,
    },
  )
  if (requiresListing) node.requireListedTypes()
  const stopMonitoring = monitorMainHeap(monitor, node.runtime.host)
  node.entityManager.register.onActivation = outsideOfActors(() => monitor.expectGrowth())
  const leaks = (node.leaks = leakRecoveryOf(node, monitor, clock))
  monitor.onFull = (isFull) => {
    node.entityManager.setMemoryFull(isFull, name)
    leaks.setFull(isFull)
  }
  if (options.historyKeepMs !== undefined)
    journal.journal?.keepPastStates?.({
      keepMs: options.historyKeepMs,
      covers: (id) => hasPastStates(node, id),
    })
  try {
    for (const file of options.load ?? []) await node.definitions.load(file)
    await node.apps.prepare()
    // If the app does not load, the previous release of Troupe must still be able to run it.
    await node.upgradeJournal()
    await node.openThreads()
    const types = loadedApps(node.definitions).flatMap(({ entities }) =>
      entities.map(({ definition }) => compiled(definition)),
    )
    if (options.cluster !== undefined) {
      const { enterCluster } = await import('./enter-cluster.ts')
      await enterCluster(node, options.cluster, clock)
    } else if (store !== undefined) {
      const { attachCluster } = await import('./enter-cluster.ts')
      await node.queries.rebuild(types)
      await attachCluster(node, clock, store.openCluster)
    }
    if (node.cluster === undefined) await node.queries.resume(types)
    if (isForCommand && (await hasRunningService(node))) node.workHold?.lift()
    await node.apps.start()
    node.workHold?.appsStarted()
    const { durability } = node.runtime.host
    if (!isForCommand && durability !== undefined) {
      node.sql.preload(types)
      const { noteDefaults } = await import('./apps/release-check/noted-defaults.ts')
      // Another node may be writing the same note, and a full disk is no reason not to start.
      await noteDefaults(durability, types, clock.wall()).catch(() => undefined)
    }
    node.listedTypes?.enforce(node.entityManager.register.names)
  } catch (fault) {
    await node.stop()
    throw fault
  }
  return node
}

function labelled<T extends Pick<ClusterOptions, 'labels'>>(given: T): T {
  return { ...given, labels: [...(given.labels ?? []), holdingLabel] }
}

function holding(options: NodeOptions, isForCommand: boolean): NodeOptions {
  const { cluster, store } = options
  return {
    ...options,
    holdWork: true,
    ...(cluster && { cluster: { ...labelled(cluster), isApart: !isForCommand } }),
    ...(store !== undefined && {
      store: labelled<StoreOptions>(typeof store === 'string' ? { url: store } : store),
    }),
  }
}

/** A member that has crashed is listed until its lease has expired, so only an answer counts. */
async function hasRunningService({ cluster }: Node): Promise<boolean> {
  if (cluster === undefined) return false
  const others = [...cluster.facts.members()].filter(
    ({ number, labels }) => number !== cluster.member && !labels.includes(holdingLabel),
  )
  return await Promise.any(others.map(({ number }) => cluster.calls.ask(number, formatLevelCall, null))).then(
    () => true,
    () => false,
  )
}

/** Internal entities hold secrets and accounting, whose old values nobody may revert to. */
function hasPastStates(node: Node, id: string): boolean {
  if (node.cluster?.isEntity(id) === false) return false
  const { definition } = node.entityManager.register.find(id) ?? {}
  return definition?.keepsState === true && definition.spec.internal !== true
}

/** An untrusted node of a PostgreSQL cluster uses the store's journal: a second one would give actors two histories. */
async function openJournal(
  { journal, data, cluster, log }: NodeOptions,
  node: { readonly name: string; readonly clock: Clock; readonly keepsFormat: boolean },
): Promise<Partial<NodeContracts>> {
  if (cluster === undefined || !(await (await import('./enter-cluster.ts')).hasJoinedStore(cluster))) {
    const folder = journal ?? (data === undefined ? undefined : journalOfData(data))
    return folder === undefined
      ? {}
      : await systemJournal(folder, { ...node, log, isAlone: cluster === undefined })
  }
  if (journal !== undefined)
    throw new Fault('store-invalid', 'Cannot use a journal on an untrusted node of a PostgreSQL cluster', {
      hint: 'Remove the journal option. Durable actors on this node write to the store through the trusted nodes.',
    })
  return (await import('./stores/postgres/untrusted/remote-journal.ts')).remoteJournalContracts(node.clock)
}

async function createNode(options: NodeOptions, contracts: NodeContracts): Promise<Node> {
  try {
    return new Node({ ...options, log: options.log ?? {} }, contracts)
  } catch (fault) {
    await contracts.journal?.close()
    throw fault
  }
}

/** Imports worker support lazily. */
async function systemThreads(clock: Clock, monitor: HeapMonitor): Promise<Threads> {
  const { SystemThreads } = await import('./hosting/system-threads.ts')
  return new SystemThreads({ clock, monitor })
}

/**
 * Imports the journal lazily and opens it.
 * @throws {Fault} those of `openJournal`
 */
export async function systemJournal(
  folder: string,
  node: {
    readonly name: string
    readonly clock: Clock
    readonly isAlone: boolean
    readonly keepsFormat: boolean
    readonly log?: NodeOptions['log']
  },
): Promise<Pick<NodeContracts, 'journal' | 'journalUpkeep' | 'upgradeJournal' | 'idSecret' | 'formatLevel'>> {
  const { keptFormatLevel, openSystemJournal, storedIdSecret, upgradeLoneJournal } =
    await import('./journal/system-journal.ts')
  const { openingProgress } = await import('./commands/framework/format/opening-progress.ts')
  const formatLevel = node.isAlone && node.keepsFormat ? await keptFormatLevel(folder) : undefined
  const progress = openingProgress(node.name, node.clock, node.log ?? {})
  const opening = openSystemJournal(folder, { ...node, progress: progress?.report })
  const journal = await opening.finally(() => progress?.end())
  const idSecret = (await storedIdSecret(journal)) ?? newIdSecret(new SystemRandom(), node.clock.wall())
  if (formatLevel !== undefined) return { journal, journalUpkeep: journal, idSecret, formatLevel }
  const upgradeJournal = (): Promise<boolean> => upgradeLoneJournal(journal, node.name, idSecret)
  return { journal, journalUpkeep: journal, idSecret, ...(node.isAlone && { upgradeJournal }) }
}

const optionNames: readonly string[] = [
  'name',
  'load',
  'apps',
  'config',
  'configSources',
  'data',
  'log',
  'strict',
  'holdWork',
  'historyKeepMs',
  'latencies',
  'threads',
  'threadStallMs',
  'stopTimeoutMs',
  'threadHeapMiBMax',
  'journal',
  'quarantine',
  'residentMax',
  'cluster',
  'store',
] satisfies (keyof NodeOptions)[]

function checkOptions(options: NodeOptions): void {
  for (const key of ['journal', 'data'] as const)
    if (typeof (options[key] ?? '') !== 'string')
      throw new Fault('argument-invalid', `Cannot start a node: "${key}" is not a string`, {
        hint: 'Give the path of a folder.',
      })
  const { historyKeepMs: ms } = options
  if (ms !== undefined && !(Number.isFinite(ms) && ms > 0 && ms <= historyKeepMsMax))
    throw new Fault('argument-invalid', `Cannot keep past states for ${ms} ms`, {
      hint: `Set historyKeepMs to a number from 1 to ${historyKeepMsMax}, or leave it out.`,
    })
  for (const key of Object.keys(options)) {
    if (optionNames.includes(key)) continue
    throw new Fault('option-unknown', `Cannot start a node: there is no option "${key}"`, {
      hint: `Use one of: ${optionNames.join(', ')}.`,
    })
  }
}
