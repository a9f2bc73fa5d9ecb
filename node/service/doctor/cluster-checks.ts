// Diagnoses a running cluster from its statistics.
import { newestFormatLevel } from '../../../runtime/contracts/format-level.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { defineCommand } from '../../apps/app-command.ts'
import { connectionFindings, lockFindings } from './connection-checks.ts'
import { backupMissing, findingsExitCode, findingsText, problem, warning } from './finding.ts'
import { domainFindings } from './domain-checks.ts'
import { lostWriteFindings } from './lost-writes.ts'
import { preparedTransactions } from '../../commands/admin/statistics/prepared-transactions.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { awaitedNodes } from '../../../runtime/cluster/state/replicas/held-placement.ts'
import { inSyncMembers, shardKey } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { copyFindings } from './copy-checks.ts'
import { expiryFindings, nextExpiries, tokenStoreFindings } from './expiries.ts'
import { omittedFolders } from '../../stores/backup/app-folders.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { lateAgeMs } from '../../commands/admin/statistics/late-age.ts'
import { troubledRows } from '../../commands/admin/statistics/troubled-actors.ts'
import { heldCountsText } from '../../features/held-counts-text.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Recovery } from '../recovery/recovery.ts'
import type {
  ActorStatistics,
  NodeReport,
  ThreadStatistics,
} from '../../commands/admin/statistics/statistics.ts'
import type { AppCommand } from '../../apps/app-command.ts'
import type { Finding } from './finding.ts'
import type { AppContext } from '../../apps/app-context.ts'

const thresholds = {
  backupAgeMs: 120_000,
  decisionMs: 1_000,
  clockSkewMs: 5_000,
  replicaLagMs: 5_000,
  memoryShare: 0.9,
  restarts: 3,
  leasePauses: 3,
  waiting: 1_000,
}

export interface ClusterSample {
  /** Wall time before the nodes were asked. */
  readonly atMs: number
  readonly nodes: readonly NodeReport[]
  readonly mostRestarted: readonly ActorStatistics[]
  readonly mostWaiting: readonly ActorStatistics[]
  /** Roots that no node hosts; undefined without a cluster. */
  readonly unplacedRoots: number | undefined
  /** Names of the `local` and `proxy` nodes, which cannot take over from a failed one. */
  readonly untrusted?: readonly string[]
  /** Whether a PostgreSQL store coordinates the cluster, so that one surviving node is enough. */
  readonly usesStore?: boolean
}

export const serviceCheck: AppCommand = defineCommand({
  name: 'service check',
  summary: 'Look for problems in the running nodes and their actors.',
  role: 'view',
  async run(_, { node, app }) {
    const { admin, cluster } = node
    const atMs = Date.now()
    const [nodes, restarted, waiting] = await Promise.all([
      admin.nodes(),
      admin.actors({ sort: 'restarts', limit: 5 }),
      admin.actors({ sort: 'waiting', limit: 5 }),
    ])
    const unplacedRoots = cluster?.facts.homeCountOf(0)
    const members = [...(cluster?.facts.members() ?? [])]
    const untrusted = members.filter((member) => !isTrusted(member)).map(({ name }) => name)
    const sample = { atMs, mostRestarted: restarted.actors, mostWaiting: waiting.actors }
    // An untrusted node may not ask the others.
    if (untrusted.includes(node.name))
      return diagnose({
        ...sample,
        nodes: nodes.filter(({ name }) => name === node.name),
        unplacedRoots: undefined,
      })
    const findings = diagnose({
      ...sample,
      nodes,
      unplacedRoots,
      untrusted,
      usesStore: node.storeEnvironment !== undefined,
    })
    return [
      ...findings,
      ...(await recoveryFindings(app.state as Recovery)),
      ...(lacksBackup(app.state as Recovery) ? [backupMissing()] : []),
      ...domainFindings(members, cluster?.councilClient.council.voters ?? []),
      ...(await connectionFindings(node, members.length - untrusted.length)),
      ...(await lockFindings(node.storeEnvironment?.['TROUPE_STORE'])),
      ...(await indexFindings(node, nodes)),
      ...(await node.queries.builds())
        .values()
        .map((message): Finding => ({ check: 'indexes', level: 'ok', message })),
      // A closed cluster has opened its actors on purpose, but the academy lets its users add nodes.
      ...(cluster?.messageFilters.isClosed === false || node.apps.has('academy')
        ? app.cluster.exposures()
        : []
      ).map(({ message, hint }) => warning('access', message, hint)),
      ...formatFindings(node.formatLevel),
      ...(await scheduleFindings(node)),
      ...(cluster === undefined ? [] : holdFindings(cluster.facts)),
      ...copyFindings(node),
      ...expiryFindings(await nextExpiries(node, (app.state as { tlsCert?: string }).tlsCert)),
      ...(await tokenStoreFindings(node)),
      ...lostWriteFindings(cluster?.facts),
    ]
  },
  render: findingsText,
  exitCode: findingsExitCode,
})

export function diagnose({
  atMs,
  nodes,
  mostRestarted,
  mostWaiting,
  unplacedRoots,
  untrusted = [],
  usesStore = false,
}: ClusterSample): Finding[] {
  const findings = nodes.flatMap((report) => [
    ...nodeFindings(report, atMs),
    ...leaseFindings(report, usesStore),
    ...supervisionFindings(report),
    ...hungFindings(report),
  ])
  const trustedCount = nodes.filter(({ name }) => !untrusted.includes(name)).length
  const needed = usesStore ? 2 : 3
  if (unplacedRoots !== undefined && trustedCount < needed)
    findings.push(
      warning(
        'quorum',
        `${trustedCount} of the ${needed} trusted nodes needed to survive a failure are up`,
        'Start or add nodes.',
      ),
    )
  if (unplacedRoots !== undefined && unplacedRoots > 0)
    findings.push(
      problem('placement', `${unplacedRoots} roots have no node`, 'Run "homes" to see what they wait for.'),
    )
  const threads = nodes.flatMap(({ statistics }) => statistics?.threads ?? [])
  const named = new Set(
    mostRestarted.filter((one) => one.restarts >= thresholds.restarts).map(({ path }) => path),
  )
  for (const { path, message } of threads.flatMap(({ failing = [] }) => failing))
    if (!named.has(path))
      findings.push(
        warning('restarts', `${path} has failed, and waits to start again: ${message}`, `Run "why ${path}".`),
      )
  for (const { path, restarts, lastFault } of mostRestarted.filter(
    (one) => one.restarts >= thresholds.restarts,
  )) {
    const reason = lastFault === null ? '' : `: ${lastFault.message}`
    const hint = `${hasRecovered(threads, path) ? 'It is not failing now. ' : ''}Run "why ${path}".`
    findings.push(warning('restarts', `${path} restarted ${restarts} times${reason}`, hint))
  }
  return [...findings, ...mailboxFindings(threads, mostWaiting)]
}

/** A full list may leave some out. */
function hasRecovered(threads: readonly ThreadStatistics[], path: string): boolean {
  return threads.every(
    ({ failing }) =>
      failing !== undefined && failing.length < troubledRows && failing.every((one) => one.path !== path),
  )
}

function mailboxFindings(
  threads: readonly ThreadStatistics[],
  mostWaiting: readonly ActorStatistics[],
): Finding[] {
  const texts = new Map<string, string>()
  for (const { path, waiting } of mostWaiting)
    if (waiting >= thresholds.waiting) texts.set(path, `${path} has ${waiting} waiting messages`)
  for (const { path, waiting, ageMs } of threads.flatMap(({ backlogs = [] }) => backlogs))
    if (ageMs >= lateAgeMs)
      texts.set(
        path,
        `${path} has ${waiting} waiting messages, the oldest for ${Math.round(ageMs / 1_000)} s`,
      )
  return Array.from(texts, ([path, text]) =>
    warning('mailbox', text, `Run "why ${path}" to see what holds it up.`),
  )
}

/** The statistics count unindexed entities with a delay, so this node's own are read now. */
async function indexFindings(node: Recovery['node'], reports: readonly NodeReport[]): Promise<Finding[]> {
  const backlogs = await within(
    node.runtime.host.clock,
    { ms: thresholds.decisionMs },
    node.queries.backlogs(),
  )
  const own = backlogs === expired ? undefined : backlogs.reduce((sum, { failed }) => sum + failed, 0)
  const hint = 'Run "query TYPE" to see them and the error. Fix the index, or erase them.'
  return reports.flatMap(({ name, statistics }) => {
    const count = (name === node.name ? own : undefined) ?? statistics?.unindexed ?? 0
    const message = `${name} cannot index ${count} of its entities, so queries of their types fail`
    return count > 0 ? problem('indexes', message, hint) : []
  })
}

function hungFindings({ name: node, statistics }: NodeReport): Finding[] {
  const { total = 0, items = [] } = statistics?.hung ?? {}
  const hint = 'Run "stuck ls" to see or end it. If it needs that long, raise its stuckMs or timeoutMs.'
  const findings = items.map(({ kind, name, path, sinceMs }) => {
    const seconds = Math.round(((statistics?.atMs ?? sinceMs) - sinceMs) / 1_000)
    const message = `the ${kind} "${name}" of ${path} has been hung for ${seconds} s`
    return problem('stuck work', message, hint)
  })
  if (total > items.length)
    findings.push(
      warning('stuck work', `${node} has ${total - items.length} more that are hung`, 'Run "stuck ls".'),
    )
  return findings
}

function supervisionFindings({ statistics }: NodeReport): Finding[] {
  const hint = 'Fix the cause. Then spawn it again, or run "restart" for a listed child or for its parent.'
  return (statistics?.threads ?? [])
    .flatMap(({ givenUp }) => givenUp?.actors ?? [])
    .map(({ path, message }) => warning('supervision', `${path} was given up: ${message}`, hint))
}

function* nodeFindings({ name, status, statistics, rttMs }: NodeReport, askedMs: number): Generator<Finding> {
  if (statistics === null) {
    yield problem('node', `${name} does not respond`, 'Check its process and the network between the nodes.')
    return
  }
  const { isFrozen, actors, silentThreads, threadsReplaced, memoryShare, deadLetters, replicas, atMs } =
    statistics
  if (statistics.impairment !== undefined)
    yield problem(
      'node',
      `${name} cannot serve: ${statistics.impairment.message}`,
      statistics.impairment.hint,
    )
  else if (isFrozen)
    yield problem(
      'node',
      `${name} has no lease and runs no actors`,
      statistics.slowness?.hint ?? 'It must reach a majority: start the other nodes.',
    )
  else if (status === 'up') yield { check: 'node', level: 'ok', message: `${name} runs ${actors} actors` }
  else yield warning('node', `${name} is ${status}`, 'It takes no new actors; see "nodes".')
  if (statistics.slowness !== undefined)
    yield warning('speed', `${name} is slow: ${statistics.slowness.message}`, statistics.slowness.hint)
  for (const slot of silentThreads)
    yield problem(
      'threads',
      `thread ${slot} of ${name} is blocked`,
      'Split long synchronous work, or give its actor a dedicated thread.',
    )
  if (threadsReplaced > 0)
    yield warning('threads', `${name} has replaced ${threadsReplaced} threads`, 'Its log gives the reasons.')
  if (memoryShare > thresholds.memoryShare)
    yield warning(
      'memory',
      `${name} has ${Math.round(memoryShare * 100)} % of its memory in use`,
      'Add memory, or lower residentMax.',
    )
  if ((statistics.unreadable ?? 0) > 0)
    yield problem(
      'release',
      `${name} cannot read ${statistics.unreadable} of its stored entities`,
      'Deploy the release that wrote them, or one that passes "troupe check".',
    )
  if ((statistics.stuckItems ?? 0) > 0)
    yield warning(
      'stuck work',
      `${name} has work that waits for a bug fix or a decision (items: ${statistics.stuckItems})`,
      'Run "stuck ls".',
    )
  if (statistics.heldWork !== undefined)
    yield warning(
      'held work',
      `${name} holds its stored work. ${statistics.heldWork === null ? 'It is being counted' : heldCountsText(statistics.heldWork)}`,
      'Start it without --hold-work to run that work.',
    )
  for (const { message, hint } of statistics.failedProjections ?? [])
    yield warning('stuck work', `${name}: ${message}`, hint)
  if ((statistics.copies?.diverged ?? 0) > 0)
    yield warning(
      'copies',
      `${name} has saved ${statistics.copies?.diverged} differing copies in diverged/`,
      'After a crash they hold unacknowledged writes. After a disk was rolled back, look there for lost ones. After "accept-loss", copies that are merely older are saved too.',
    )
  if (deadLetters > 0)
    yield warning('dead letters', `${name} could not deliver ${deadLetters} messages`, 'Run "dead".')
  for (const { node, lateMs } of replicas.filter((replica) => replica.lateMs > thresholds.replicaLagMs))
    yield problem(
      'replicas',
      `${node} is ${Math.round(lateMs)} ms behind ${name}`,
      'Run "mirrors", and check its disk.',
    )
  if (Math.abs(atMs - askedMs) > thresholds.clockSkewMs + (rttMs ?? 0))
    yield warning(
      'clock',
      `the clock of ${name} is off by ${Math.round((atMs - askedMs) / 1_000)} s`,
      'Synchronize the clocks: timers and tokens use them.',
    )
}

function leaseFindings({ name, statistics }: NodeReport, usesStore: boolean): Finding[] {
  const { leaseMs, recentPauses = 0, longestPauseMs, recommendedMs } = statistics?.lease ?? {}
  if (recentPauses < thresholds.leasePauses) return []
  const remedy =
    statistics?.slowness === undefined
      ? `Check its CPU and ${usesStore ? "PostgreSQL's commit times" : 'its network'}`
      : 'Repair what makes it slow'
  const setting = usesStore ? `lease_ms=${recommendedMs} in the store URL` : `--lease ${recommendedMs}ms`
  return [
    warning(
      'lease',
      `${name} paused its actors ${recentPauses} times in the last hour, for up to ${longestPauseMs} ms beyond its lease of ${leaseMs} ms`,
      `${remedy}, or set ${setting}, which delays its failover by as much.`,
    ),
  ]
}

/** PostgreSQL has its own backups, a staging copy uploads none, and an untrusted node is not the place for one. */
function lacksBackup({ node, backup }: Recovery): boolean {
  const member = node.cluster?.facts.member(node.cluster.member)
  if (member !== undefined && !isTrusted(member)) return false
  return backup === undefined && node.journalUpkeep?.folder !== undefined && !node.isHoldingWork
}

export async function recoveryFindings({ node, backup }: Recovery): Promise<Finding[]> {
  const findings = (node.journalUpkeep?.scrubbing?.damaged() ?? []).map((file) =>
    problem('journal', `${file} of ${node.name} is damaged`, 'Run "journal verify" for the affected actors.'),
  )
  for (const what of backup === undefined ? [] : await omittedFolders(node))
    findings.push(
      warning('backup', `the backup leaves out these files: ${what}`, 'Include them, or copy them yourself.'),
    )
  // A cut fails during any failover, so a failure becomes a problem only through the age.
  for (const { kind, message, hint } of backup?.status.problems ?? [])
    findings.push((kind === 'failing' ? warning : problem)('backup', message, hint))
  if (backup !== undefined && backup.status.ageMs > thresholds.backupAgeMs)
    findings.push(
      problem(
        'backup',
        `the backup is ${Math.round(backup.status.ageMs / 1_000)} s old`,
        `The log of ${backup.coordinator} gives the reason.`,
      ),
    )
  // A healthy transaction is prepared only for a moment.
  const earlier = new Set((await preparedTransactions(node)).map(({ id }) => id))
  if (earlier.size === 0) return findings
  await pause(node.runtime.host.clock, thresholds.decisionMs)
  for (const { entity, decider } of (await preparedTransactions(node)).filter(({ id }) => earlier.has(id)))
    findings.push(
      problem('transaction', `${entity} waits for the decision of ${decider}`, `Run "why ${decider}".`),
    )
  return findings
}

function formatFindings(level: number): Finding[] {
  if (level >= newestFormatLevel) return []
  return [
    warning(
      'upgrade',
      `the cluster is at format level ${level} of ${newestFormatLevel}, so its nodes can return to the previous release`,
      'Once all nodes run this release and you want to keep it, run "troupe cluster finalize".',
    ),
  ]
}

export function holdFindings(facts: ClusterFacts): Finding[] {
  return awaitedNodes(facts.heldPlacement, facts.members()).map((name) => {
    const single = facts
      .shards()
      .filter(({ shard }) => inSyncMembers(facts, facts.replicas(shardKey(shard))).length === 1)
    return warning(
      'placement',
      `${name} is away, and the cluster waits up to five minutes for it. ${single.length} shards have one complete live copy`,
      `Start ${name} before you stop another node. If it does not return, "drain ${name}" begins new copies now.`,
    )
  })
}

async function scheduleFindings({ apps, runtime }: AppContext['node']): Promise<Finding[]> {
  const findings: Finding[] = []
  for (const path of apps.leftOverSchedules()) {
    // An operator may have cancelled it since the start.
    const status: Promise<{ job?: object }> = refAt(runtime.host, path).ask('status')
    const { job } = await status.catch(() => ({ job: {} }))
    if (job !== undefined)
      findings.push(
        warning(
          'schedules',
          `the schedule "${path}" still fires, although its app's start no longer sets it`,
          `Run "troupe ask ${path} cancel", or set it again.`,
        ),
      )
  }
  return findings
}
