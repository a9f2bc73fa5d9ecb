// Checks a cluster simulation's history against the guarantees.
import { isUnder } from '../../../node/commands/framework/dispatch/actor-lookup.ts'
import type { ClusterSimulation } from './simulation.ts'

/** How late the end of an ask may be by its node's clock, in milliseconds. */
const tickMs = 1

export function checkHistory(simulation: ClusterSimulation): string[] {
  return [
    ...simulation.flaws,
    ...singleLives(simulation),
    ...remembering(simulation),
    ...once(simulation),
    ...inOrder(simulation),
    ...asks(simulation),
    ...watches(simulation),
    ...timers(simulation),
  ]
}

/** M2, without failures: every message is handled, each name has one incarnation, and timers fire on time. */
export function lost(simulation: ClusterSimulation): string[] {
  const { told, ledger } = simulation
  const handled = new Set(ledger.acts.map(({ id }) => id))
  const lives = new Map<string, Set<number>>()
  for (const { path, life } of ledger.acts)
    if (!path.startsWith('sprite')) lives.set(path, (lives.get(path) ?? new Set()).add(life))
  return [
    ...told.flatMap((id) => (handled.has(id) ? [] : [`${id} was told, and never handled`])),
    ...[...lives].flatMap(([path, { size }]) => (size === 1 ? [] : [`"${path}" had ${size} lives`])),
    ...lateTimers(simulation),
  ]
}

/** A timer is delayed only while its actor is paused. */
function lateTimers({ ledger, trips }: ClusterSimulation): string[] {
  return [...ledger.timings.values()].flatMap(({ id, path, setMs, dueMs, rings: [ring] }) => {
    if (ring === undefined) return [`timer ${id} of "${path}" never came`]
    const movedMs = trips
      .filter((trip) => trip.fromMs <= ring.atMs && trip.toMs >= setMs && isUnder(path, trip.path))
      .reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0)
    const lateMs = ring.atMs - dueMs
    return lateMs > movedMs + tickMs
      ? [`timer ${id} of "${path}" came ${lateMs} ms late, and was on its way for ${movedMs}`]
      : []
  })
}

/** M1: once a later incarnation has acted, no earlier one does. */
function singleLives({ ledger }: ClusterSimulation): string[] {
  const violations: string[] = []
  const latest = new Map<string, { life: number; atMs: number }>()
  for (const { path, life, atMs, id } of ledger.acts) {
    const last = latest.get(path)
    if (last !== undefined && life < last.life)
      violations.push(
        `"${path}": life ${life} handled ${id} at ${atMs} ms, and life ${last.life} had at ${last.atMs} ms`,
      )
    if (last === undefined || life >= last.life) latest.set(path, { life, atMs })
  }
  return violations
}

/** M2: an incarnation keeps its state across moves. */
function remembering({ ledger }: ClusterSimulation): string[] {
  const counts = new Map<number, number>()
  return ledger.acts.flatMap(({ path, life, count, id }) => {
    const before = counts.get(life) ?? 0
    counts.set(life, count)
    return count === before + 1 ? [] : [`"${path}" remembered ${count - 1} of ${before} acts when ${id} came`]
  })
}

/** D1. */
function once({ ledger }: ClusterSimulation): string[] {
  const seen = new Set<string>()
  return ledger.acts.flatMap(({ path, id }) => {
    const key = `${path} ${id}`
    if (seen.has(key)) return [`"${path}" handled ${id} twice`]
    seen.add(key)
    return []
  })
}

/** O1: per sending process. */
function inOrder({ ledger }: ClusterSimulation): string[] {
  const last = new Map<string, number>()
  return ledger.acts.flatMap(({ path, id }) => {
    const [number, sender, to] = id.split(' ')
    // A forwarded message counts as sent by the forwarder.
    if (to !== path) return []
    const key = `${sender} ${path}`
    const before = last.get(key) ?? 0
    last.set(key, Number(number))
    return Number(number) > before ? [] : [`"${path}" handled ${id} after ${before}`]
  })
}

/** D2. */
function asks({ questions, cluster, ledger }: ClusterSimulation): string[] {
  const handled = new Set(ledger.acts.map(({ path, id }) => `${path} ${id}`))
  return questions.flatMap(({ id, by, atMs, timeoutMs, ends }) => {
    const isAlive = cluster.running.includes(by)
    if (ends.length > 1) return [`ask ${id} ended ${ends.length} times`]
    const [end] = ends
    if (end === undefined) return isAlive ? [`ask ${id} has not ended`] : []
    const lateMs = end.atMs - atMs - timeoutMs - by.clock.frozenMs
    if (lateMs > tickMs) return [`ask ${id} ended ${lateMs} ms late by ${end.how}`]
    const path = id.split(' ')[2] ?? ''
    if (end.isRefused && handled.has(`${path} ${id}`))
      return [`ask ${id} was refused by ${end.how}, and handled`]
    return []
  })
}

/** S2: by the end, every watched actor has terminated. */
function watches({ lookouts, cluster }: ClusterSimulation): string[] {
  return lookouts.flatMap(({ path, by, causes }) => {
    const isAlive = cluster.running.includes(by)
    if (causes.length > 1 || (isAlive && causes.length === 0))
      return [`a watch of "${path}" by ${by.name} was told ${JSON.stringify(causes)}`]
    return []
  })
}

/** A timer fires at most once, never early, and only in the incarnation that set it. */
function timers({ ledger }: ClusterSimulation): string[] {
  return [...ledger.timings.values()].flatMap(({ id, path, life, dueMs, rings }) => {
    const [ring] = rings
    if (ring === undefined) return []
    if (rings.length > 1) return [`timer ${id} of "${path}" came ${rings.length} times`]
    if (ring.life !== life) return [`timer ${id} of "${path}" came to another life`]
    const earlyMs = dueMs - ring.atMs
    return earlyMs > tickMs ? [`timer ${id} of "${path}" came ${earlyMs} ms before its time`] : []
  })
}
