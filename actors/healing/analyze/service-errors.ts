// Applies the rule for failures to each operation, and reports one symptom for each definition or command.
import { percent } from '../finding.ts'
import { append } from '../monitor/history.ts'
import { FailureWindows, noTally, sum } from './failure-windows.ts'
import { totalOf } from './operation-feed.ts'
import type { Finding } from '../finding.ts'
import type { Tally } from './failure-windows.ts'
import type { Failure, Increase } from './operation-feed.ts'

const examplesKept = 8
const samplesPerSave = 1_024
/** The errors of all of a subject's operations, each of which may be too rare to judge. */
const allErrors = 'error *'
/** The documented codes that every request may get. Any other could be an outage, unless it is declared. */
const decisions: ReadonlySet<string> = new Set(['sold-out', 'out-of-stock', 'workflow-pending'])

/** By series: `error NAME` or `refusal NAME`. */
export type UsualFailures = Readonly<Record<string, Tally>>

interface Series {
  readonly windows: FailureWindows
  readonly examples: Failure[]
}

class Subject {
  /** Samples with traffic. */
  samples = 0
  readonly #name: string
  readonly #usual: UsualFailures
  readonly #series = new Map<string, Series>()
  #inherited: Finding | undefined

  constructor(name: string, usual: UsualFailures = {}) {
    this.#name = name
    this.#usual = usual
  }

  get usual(): UsualFailures {
    return {
      ...this.#usual,
      ...Object.fromEntries(Array.from(this.#series, ([key, { windows }]) => [key, windows.learned])),
    }
  }

  resume(cause: Finding): void {
    const { series, usual } = cause.failures ?? {}
    if (series === undefined || usual === undefined) return
    this.#seriesOf(series).windows.breach = { usual, share: cause.value }
    this.#inherited = cause
  }

  /** A breach without traffic would never end, so its series starts again. */
  accept(): void {
    for (const [key, { windows }] of this.#series) {
      if (windows.breach !== undefined) windows.accept()
      if (windows.breach !== undefined && windows.isSilent) this.#series.delete(key)
    }
  }

  add(increases: readonly Increase[]): void {
    const tallies = new Map<string, Tally>()
    const count = (key: string, good: number, failures: readonly Failure[]): void => {
      const { examples } = this.#seriesOf(key)
      tallies.set(key, sum([tallies.get(key) ?? noTally, { good, failed: totalOf(failures) }]))
      for (const failure of failures) append(examples, failure, examplesKept)
    }
    for (const { name, succeeded, failures } of increases) {
      const { errors = [], refusals = [] } = Object.groupBy(failures, ({ isError }) =>
        isError ? 'errors' : 'refusals',
      )
      count(allErrors, succeeded + totalOf(refusals), errors)
      count(`refusal ${name}`, succeeded, refusals)
      // The successes that belong to these failures are counted under their own names.
      if (name !== '(other)') count(`error ${name}`, succeeded + totalOf(refusals), errors)
    }
    for (const [key, { windows, examples }] of this.#series) {
      windows.add(tallies.get(key))
      if (examples.some(mayBeOutage)) windows.requireSuccess()
    }
  }

  /** The worst of its series. */
  finding(): Finding | undefined {
    const findings = [...this.#series].flatMap(([key, series]) => this.#describe(key, series) ?? [])
    return findings.toSorted((a, b) => rankOf(a) - rankOf(b)).at(-1)
  }

  #describe(
    series: string,
    { windows: { breach, isRising, hasEased }, examples }: Series,
  ): Finding | undefined {
    if (breach === undefined && !isRising) return undefined
    const [commonest] = [...Map.groupBy(examples, ({ code }) => code).values()].toSorted(
      (a, b) => totalOf(b) - totalOf(a),
    )
    // An open breaker repeats the failure that opened it.
    const example =
      (commonest?.[0]?.code === 'circuit-open'
        ? examples.findLast(({ code }) => code !== 'circuit-open')
        : undefined) ?? commonest?.at(-1)
    if (example === undefined) return this.#inherited
    const { node, code, message, operation, isError, mayBeSlow = false } = example
    const { share = 1, usual = 0 } = breach ?? {}
    const paths = [...new Set(examples.map(({ path }) => path))]
    const callers = [
      ...new Set(examples.flatMap(({ sender, path }) => (sender === null || sender === path ? [] : sender))),
    ]
    const what =
      {
        '(run)': 'runs of',
        '(command)': 'calls of',
        '(route)': 'requests to',
        '(rule)': 'decisions of the',
        '(view)': 'calls of the',
        '(wait)': 'waits for',
      }[operation] ??
      (/^\(step\b/.test(operation) ? `attempts of the ${operation.slice(1, -1)} of` : undefined) ??
      (series === allErrors ? 'requests to' : `"${operation}" requests to`)
    const history = usual === 1 ? 'none has succeeded yet' : `${percent(usual)} is usual`
    const advice = isError ? '' : ` (${history}; if it is a normal answer, list it in healing.expectedFaults)`
    return {
      kind: 'service-errors',
      subject: this.#name,
      node,
      severity: isError && !mayBeSlow && share >= 0.5 ? 'critical' : 'warning',
      summary: `${percent(share)} of the ${what} ${this.#name} fail with ${code}: ${message}${advice}`,
      value: share,
      series: `definition ${this.#name} errorShare`,
      failures: {
        code,
        paths,
        callers,
        operation,
        isError,
        isCurrent: isRising,
        hasEased,
        series,
        usual,
        reason: reasonOf(message),
      },
      // A rate that is still rising explains the symptoms of single actors, which appear a little earlier.
      isConfirmed: breach !== undefined,
    }
  }

  #seriesOf(key: string): Series {
    const series = this.#series.get(key) ?? {
      windows: new FailureWindows(key.startsWith('error '), this.#usual[key]),
      examples: [],
    }
    this.#series.set(key, series)
    return series
  }
}

export class ServiceErrors {
  readonly #stored: ReadonlyMap<string, UsualFailures>
  readonly #subjects = new Map<string, Subject>()
  readonly #unsaved: [string, UsualFailures][] = []

  /** @param open the causes of the open incidents, which last until traffic shows their end */
  constructor(stored: ReadonlyMap<string, UsualFailures>, open: readonly Finding[]) {
    this.#stored = stored
    for (const cause of open)
      if (cause.kind === 'service-errors') this.#subjectOf(cause.subject).resume(cause)
  }

  add(increases: readonly Increase[]): Finding[] {
    // Without a definition, no success could end the symptom.
    const bySubject = Map.groupBy(
      increases.filter(({ subject }) => subject !== '(other)'),
      ({ subject }) => subject,
    )
    for (const name of bySubject.keys()) {
      const subject = this.#subjectOf(name)
      const samples = ++subject.samples
      if (samples === 32 || samples === 256 || samples % samplesPerSave === 0)
        this.#unsaved.push([name, subject.usual])
    }
    for (const [name, subject] of this.#subjects) subject.add(bySubject.get(name) ?? [])
    return [...this.#subjects.values()].flatMap((subject) => subject.finding() ?? [])
  }

  /** Accepts the rate of a dismissed symptom as usual. */
  accept({ kind, subject }: Finding): void {
    if (kind === 'service-errors') this.#subjects.get(subject)?.accept()
  }

  takeUnsaved(): [string, UsualFailures][] {
    return this.#unsaved.splice(0)
  }

  #subjectOf(name: string): Subject {
    const subject = this.#subjects.get(name) ?? new Subject(name, this.#stored.get(name))
    this.#subjects.set(name, subject)
    return subject
  }
}

function mayBeOutage({ isError, operation, code }: Failure): boolean {
  return !isError && operation !== '(other)' && !decisions.has(code)
}

function rankOf({ isConfirmed, severity, value }: Finding): number {
  return 4 * Number(isConfirmed) + 2 * Number(severity === 'critical') + value
}

/** The text of the original error, or else the message without entity keys. It is equal for failures of one cause. */
function reasonOf(message: string): string {
  return (message.split(': it threw ').at(-1) ?? '').replaceAll(/"([\w.-]+)\/[^"]*"/g, '"$1"')
}
