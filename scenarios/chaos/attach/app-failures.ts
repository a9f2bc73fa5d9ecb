// Counts how the operations of an attached cluster's own apps end during each fault, from the nodes' counters.
import { broken, kept } from '../../testing/checkers/verdict.ts'
import type { NodeLatencies } from '../../../node/commands/admin/statistics/statistics.ts'
import type { Judgement } from '../../testing/judge-run.ts'

/** These come from the app's code, whereas an outage is to be expected during a fault. */
const bugCodes = /^((handler|command|start|index|view)-failed|workflow-(broken|diverged))$/
/** An operation that has met only outages, and fewer than this, may have been unlucky. */
const tellingOutages = 5
/** Stands for a success or a refusal, among the fault codes. */
const answered = ''

/** Counts by operation, and then by fault code. */
type Outcomes = Map<string, Map<string, number>>

export class AppFailures {
  /** The last value of each counter of each process. */
  readonly #counters = new Map<string, number>()
  readonly #total: Outcomes = new Map()
  #recent: Outcomes = new Map()

  /** @param baseline what the nodes had counted before the run */
  constructor(baseline: readonly NodeLatencies[]) {
    this.add(baseline)
    this.#total.clear()
    this.#recent.clear()
  }

  add(readings: readonly NodeLatencies[]): void {
    for (const { node, startedAtMs, operations = [] } of readings)
      for (const { node: receiver, subject, name, succeeded, faults } of operations) {
        if (subject === 'chaos-guest' || subject === '(other)' || name === '(other)') continue
        const operation = `${subject} ${name}`
        for (const { code, count, isError } of [
          { code: answered, count: succeeded, isError: false },
          ...faults,
        ]) {
          const counter = `${node} ${startedAtMs} ${receiver} ${operation} ${code}`
          const added = count - (this.#counters.get(counter) ?? 0)
          this.#counters.set(counter, count)
          if (added > 0) this.#count(operation, isError ? code : answered, added)
        }
      }
  }

  /** A line for each operation that has failed since the last call. */
  takeRecent(): string[] {
    const recent = [...this.#recent].filter(([, counts]) => failuresIn(counts) > 0)
    this.#recent = new Map()
    return recent.map(describe)
  }

  /** Empty if the apps did nothing. */
  judge(): Judgement[] {
    if (this.#total.size === 0) return []
    const dead = [...this.#total].filter(
      ([, counts]) =>
        !counts.has(answered) &&
        (failuresIn(counts) >= tellingOutages || counts.keys().some((code) => bugCodes.test(code))),
    )
    const verdict =
      dead.length === 0 ? kept(this.#total.size, 'operations') : broken(dead.map(describe).join('; '))
    return [{ guarantee: 'app', checker: 'C-APP', title: 'no operation of the app always fails', verdict }]
  }

  #count(operation: string, code: string, added: number): void {
    for (const outcomes of [this.#total, this.#recent]) {
      const counts = outcomes.get(operation) ?? new Map<string, number>()
      outcomes.set(operation, counts.set(code, added + (counts.get(code) ?? 0)))
    }
  }
}

function failuresIn(counts: ReadonlyMap<string, number>): number {
  return counts.entries().reduce((sum, [code, count]) => (code === answered ? sum : sum + count), 0)
}

function describe([operation, counts]: [string, ReadonlyMap<string, number>]): string {
  const failures = failuresIn(counts)
  const codes = [...counts.keys()].filter((code) => code !== answered)
  return `${operation} failed ${failures} of ${failures + (counts.get(answered) ?? 0)} times (${codes.join(', ')})`
}
