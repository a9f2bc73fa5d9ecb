// Turns the nodes' cumulative operation counts into what has happened across the cluster since the last sample.
import { append } from '../monitor/history.ts'
import type { OperationStatistics } from 'troupe'
import type { NodeHealth, OperationReading, Outcomes } from '../finding.ts'
import { forgetAbsentNodes } from './absent-nodes.ts'

/** The success rate is the mean of this many samples. */
const rateSamples = 5
/** A command has no deadline. It hangs if no call has ended for this long, and for ten times its mean duration. */
const commandSilenceMs = 15_000
/** Troupe's own checks of a request. Anyone could raise their rate. */
const requestChecks: ReadonlySet<string> = new Set(['argument-invalid', 'message-unknown', 'payload-invalid'])
/** Its checks of a command's caller. From an actor, the same code may be the answer of a dependency. */
const callerChecks: ReadonlySet<string> = new Set([
  'access-denied',
  'auth-code-required',
  'auth-invalid',
  'auth-required',
  'credentials-invalid',
  'login-limited',
])

export type Failure = OperationStatistics['faults'][number] & {
  readonly node: string
  readonly operation: string
  /** No call of the command has ended yet, so its usual duration is unknown. */
  readonly mayBeSlow?: boolean
}

/** One operation on one node in one sample. Expected faults count as successes. */
export interface Increase {
  readonly subject: string
  readonly name: string
  readonly succeeded: number
  readonly failures: readonly Failure[]
}

export class OperationFeed {
  readonly #expectedFaults: readonly string[]
  /** By reporting node. */
  readonly #previous = new Map<string, Map<string, OperationReading>>()
  /** When the first call began of each command that has ended none since. */
  readonly #silentSinceMs = new Map<string, number>()
  /** By command, so that a slow one is known as such on a node that has just started. */
  readonly #meanMs = new Map<string, number>()
  readonly #recent: { readonly atMs: number; readonly traffic: Map<string, Outcomes> }[] = []

  constructor(expectedFaults: readonly string[]) {
    this.#expectedFaults = expectedFaults
  }

  /** The last sample, by subject. */
  get traffic(): ReadonlyMap<string, Outcomes> {
    return this.#recent.at(-1)?.traffic ?? new Map<string, Outcomes>()
  }

  /** Per second, by subject. */
  get successRates(): Map<string, number> {
    const rates = new Map<string, number>()
    const seconds = Math.max(1, (this.#recent.at(-1)?.atMs ?? 0) - (this.#recent[0]?.atMs ?? 0)) / 1_000
    for (const { traffic } of this.#recent.slice(1))
      for (const [subject, { succeeded }] of traffic)
        rates.set(subject, (rates.get(subject) ?? 0) + succeeded / seconds)
    return rates
  }

  /** A node's first report only sets its starting point. */
  add(reports: readonly Pick<NodeHealth, 'node' | 'operations'>[], atMs: number): Increase[] {
    const increases: Increase[] = []
    for (const { node, operations = [] } of reports) {
      const previous = this.#previous.get(node)
      const current = new Map(operations.map((row) => [`${row.node} ${row.subject} ${row.name}`, row]))
      this.#previous.set(node, current)
      if (previous !== undefined)
        for (const [key, row] of current)
          increases.push(
            this.#hang(key, row, previous.get(key) ?? { asked: 0, succeeded: 0, faults: [] }, atMs) ??
              this.#increase(row, previous.get(key)),
          )
    }
    forgetAbsentNodes(this.#previous, reports)
    const active = increases.filter(({ succeeded, failures }) => succeeded + failures.length > 0)
    const traffic = new Map<string, Outcomes>()
    for (const { subject, succeeded, failures } of active) {
      const sum = traffic.get(subject) ?? { succeeded: 0, failed: 0 }
      traffic.set(subject, { succeeded: sum.succeeded + succeeded, failed: sum.failed + totalOf(failures) })
    }
    append(this.#recent, { atMs, traffic }, rateSamples + 1)
    return active
  }

  /** While a command hangs, each further call counts as expired. */
  #hang(
    key: string,
    row: OperationReading,
    before: Pick<OperationReading, 'asked' | 'succeeded' | 'faults'>,
    atMs: number,
  ): Increase | undefined {
    const { node, subject, name, succeeded, faults, meanMs = 0 } = row
    if (name !== '(command)') return undefined
    if (meanMs > 0) this.#meanMs.set(subject, meanMs)
    const count = row.asked - before.asked
    if (succeeded + totalOf(faults) !== before.succeeded + totalOf(before.faults))
      this.#silentSinceMs.delete(key)
    else if (count > 0 && !this.#silentSinceMs.has(key)) this.#silentSinceMs.set(key, atMs)
    const silentMs = atMs - (this.#silentSinceMs.get(key) ?? atMs)
    if (count <= 0 || silentMs < Math.max(commandSilenceMs, 10 * (this.#meanMs.get(subject) ?? 0)))
      return undefined
    const fault = {
      code: 'work-expired',
      message: `No call of "${subject}" ends`,
      path: subject,
      sender: null,
      mayBeSlow: succeeded === 0 && !this.#meanMs.has(subject),
    }
    return {
      subject,
      name,
      succeeded: 0,
      failures: [{ ...fault, count, excluded: 0, isError: true, node, operation: name }],
    }
  }

  /** A count that has fallen belongs to a node that has restarted. */
  #increase(
    { node, subject, name, ...now }: OperationReading,
    before: OperationReading | undefined,
  ): Increase {
    let succeeded = Math.max(0, now.succeeded - (before?.succeeded ?? 0))
    const failures: Failure[] = []
    for (const fault of now.faults) {
      const earlier = before?.faults.find(({ code }) => code === fault.code) ?? { count: 0, excluded: 0 }
      const count = fault.count - fault.excluded - (earlier.count - earlier.excluded)
      if (count <= 0) continue
      if (this.#expectedFaults.includes(fault.code)) succeeded += count
      else if (!isCallerMistake(name, fault.code)) failures.push({ ...fault, count, node, operation: name })
    }
    return { subject, name, succeeded, failures }
  }
}

function isCallerMistake(operation: string, code: string): boolean {
  return requestChecks.has(code) || (operation === '(command)' && callerChecks.has(code))
}

export function totalOf(failures: readonly { readonly count: number }[]): number {
  return failures.reduce((sum, { count }) => sum + count, 0)
}
