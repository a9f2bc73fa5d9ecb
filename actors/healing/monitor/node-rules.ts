// Recognizes the symptoms of a node and of its checks.
import { mebibytes, percent } from '../finding.ts'
import { factsOf } from './actor-rules.ts'
import type { Finding, FindingKind } from '../finding.ts'
import type { ActorContext } from './actor-rules.ts'
import type { CheckResult } from './checks.ts'

export function nodeFindings(context: ActorContext): Finding[] {
  const { config, sample } = context
  const { node, gauges, silentThreads } = sample
  const { disk = 0, memory = 0, lagMs = 0, stuckItems = 0, unindexed = 0, unreadable = 0 } = gauges
  const findings = sample.checks.flatMap((result) => checkFinding(result, context) ?? [])
  const add = (kind: FindingKind, gauge: string, summary: string, more?: Partial<Finding>): void => {
    const value = gauges[gauge] ?? 0
    findings.push({ kind, subject: node, node, severity: 'warning', summary, value, series: gauge, ...more })
  }
  if (stuckItems > 0)
    add(
      'work-stuck',
      'stuckItems',
      `Stored work on ${node} waits for a bug fix or for an operator's decision (items: ${stuckItems}). "stuck ls" shows the errors`,
      { severity: 'critical' },
    )
  for (const [queue = '', steps] of Map.groupBy(sample.blockingSteps ?? [], (step) => step.queue))
    add(
      'work-stuck',
      'stuckItems',
      `Hung steps hold slots of the queue ${queue}, such as "${steps[0]?.name}" of ${steps[0]?.path}. "stuck ls" lists them`,
      { subject: queue, value: steps.length },
    )
  if (unreadable > 0)
    add(
      'work-stuck',
      'unreadable',
      `The release on ${node} cannot read its stored data (entities: ${unreadable}). Deploy the release that wrote it`,
      // All nodes get the same release, so they share the incident.
      { subject: 'release', severity: 'critical' },
    )
  const { unavailableShards = 0, unprotectedShards = 0 } = gauges
  // All nodes see the same shards, so they share the incident.
  if (unavailableShards > 0)
    add(
      'work-stuck',
      'unavailableShards',
      `${unavailableShards} shards have no whole live copy, so their entities are unavailable. "doctor" names the nodes to start`,
      { subject: 'unavailable data', severity: 'critical' },
    )
  if (unprotectedShards > 0)
    add(
      'work-stuck',
      'unprotectedShards',
      `${unprotectedShards} shards have stayed on one disk. Start or add a node`,
      { subject: 'replication' },
    )
  if (unindexed > 0)
    add(
      'entities-unindexed',
      'unindexed',
      `Entities on ${node} cannot be indexed, so queries of their types fail (entities: ${unindexed}). The log has the errors`,
    )
  if (sample.slowness !== undefined) {
    const { cause, message, hint } = sample.slowness
    add('node-slow', cause === 'pauses' ? 'lagMs' : 'syncMs', `${node} is slow: ${message}. ${hint}`, {
      // All nodes share the database, so they share the incident.
      subject: cause === 'database' ? 'database' : node,
    })
  }
  if (disk * 100 > config.diskPercent)
    add('disk-full', 'disk', `The disk of ${node} is ${percent(disk)} full`, { severity: 'critical' })
  if (memory * 100 > config.memoryPercent)
    add('memory-pressure', 'memory', `${percent(memory)} of the memory of ${node} is in use`)
  if (silentThreads.length > 0)
    add('event-loop-lag', 'load', `Thread ${silentThreads.join(', ')} of ${node} does not respond`)
  else if (lagMs > config.lagMs)
    add('event-loop-lag', 'lagMs', `The main thread of ${node} lags by ${Math.round(lagMs)} ms`)

  // Buffers and native memory are outside the heaps.
  const resident = context.history.get('rssBytes')?.growth(2 * config.heapGrowthBytes)
  if (resident !== undefined)
    add(
      'heap-growth',
      'rssBytes',
      `The memory of ${node} grew steadily from ${mebibytes(resident.from)} to ${mebibytes(resident.to)}`,
    )

  for (const [gauge, value] of Object.entries(gauges)) {
    const [name, of] = gauge.split(' ')
    if (name === 'linkMs' && value > config.lagMs)
      add('link-slow', gauge, `A round trip from ${node} to ${of} takes ${Math.round(value)} ms`, {
        subject: `${node} to ${of}`,
      })
    if (name !== 'heapBytes' || value < config.heapGrowthBytes) continue
    const growth = context.history.get(gauge)?.growth(config.heapGrowthBytes)
    if (growth === undefined) continue
    const [suspect] = context.active
      .filter(({ latest }) => latest.thread === Number(of))
      .toSorted((a, b) => b.cpuShare - a.cpuShare)
    const grew = `The heap of thread ${of} on ${node} grew steadily from ${mebibytes(growth.from)} to ${mebibytes(growth.to)}`
    const summary = suspect === undefined ? grew : `${grew}; its busiest actor is ${suspect.latest.path}`
    add('heap-growth', gauge, summary, { actor: suspect && factsOf(suspect, context) })
  }
  return findings
}

/** Every node sees the same remote server, but has its own processes. */
export function checkSubject({ name, url }: CheckResult['check'], node: string): string {
  const isLocal = url === undefined || /^(localhost|127\.|\[::1\])/.test(new URL(url).hostname)
  return isLocal ? `${name}@${node}` : name
}

function checkFinding({ check, error, failures }: CheckResult, context: ActorContext): Finding | undefined {
  if (error === undefined) return undefined
  const { node } = context.sample
  const restart = check.restart.length > 0 ? [{ action: 'restart-service', args: { check: check.name } }] : []
  return {
    kind: 'check-failed',
    subject: checkSubject(check, node),
    node,
    severity: 'critical',
    summary: `The check ${check.name} fails on ${node}: ${error}`,
    value: 1,
    series: `check ${check.name} up`,
    remedies: [...restart, ...check.actions],
    dependsOn: check.actor,
    isConfirmed: failures > 1,
  }
}
