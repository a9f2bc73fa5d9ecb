// Sums the successes and failures of a thread's actors by definition, including actors that have ended or moved.
import type { Cell, Host } from '../../../../runtime/cell/cell.ts'
import type { DefinitionTraffic } from './statistics.ts'

/** Failures of one definition that a thread describes in one reading. */
const failureExamplesMax = 5

interface Counts {
  readonly succeeded: number
  readonly failed: number
  readonly restarts: number
}

interface Sum {
  readonly guards: NonNullable<DefinitionTraffic['guards']>
  succeeded: number
  failed: number
  readonly failures: DefinitionTraffic['failures'][number][]
}

const nothing: Counts = { succeeded: 0, failed: 0, restarts: 0 }
const meters = new WeakMap<Host, TrafficMeter>()

export class TrafficMeter {
  isExcluded: (path: string) => boolean = () => false
  readonly #counted = new WeakMap<Cell, Counts>()
  readonly #sums = new Map<string, Sum>()

  /** The first call starts to follow terminations and moves. */
  static of(host: Host): TrafficMeter {
    const known = meters.get(host)
    if (known !== undefined) return known
    const meter = new TrafficMeter()
    meters.set(host, meter)
    host.totals.onTransfer = (cell, sign) => {
      if (sign === 1) meter.#counted.set(cell, countsOf(cell))
      else if (!meter.isExcluded(cell.path)) meter.count(cell)
    }
    return meter
  }

  /** Adds what the cell has done since it was last counted. */
  count(cell: Cell): void {
    const [before, now] = [this.#counted.get(cell) ?? nothing, countsOf(cell)]
    const failed = Math.max(now.failed - before.failed, now.restarts - before.restarts)
    if (failed === 0 && now.succeeded === before.succeeded) return
    this.#counted.set(cell, now)
    const sum = this.#sums.get(cell.definition.name) ?? {
      succeeded: 0,
      failed: 0,
      failures: [],
      guards: guardsOf(cell),
    }
    this.#sums.set(cell.definition.name, sum)
    sum.succeeded += now.succeeded - before.succeeded
    sum.failed += failed
    if (failed === 0 || sum.failures.length >= failureExamplesMax) return
    const { lastRefusal, lastFault, lastFailedSender: sender = null } = cell.extras
    const { code, message } = lastRefusal ?? lastFault ?? { code: 'restarted', message: 'It was restarted' }
    sum.failures.push({ path: cell.path, code, message: message.slice(0, 300), sender })
  }

  read(): Omit<DefinitionTraffic, 'thread'>[] {
    return Array.from(this.#sums, ([definition, sum]) => ({
      ...sum,
      definition,
      failures: sum.failures.splice(0),
    }))
  }
}

export function countsOf({ handled, extrasIfAny: extras }: Cell): Counts {
  if (extras === undefined) return { succeeded: handled, failed: 0, restarts: 0 }
  const { faults, deadIfAny, restarts } = extras
  return { succeeded: handled - faults, failed: faults + (deadIfAny?.get('handler-failed') ?? 0), restarts }
}

function guardsOf({ definition: { spec } }: Cell): Sum['guards'] {
  const isDeclared = { breaker: spec.breakerKey !== undefined, limiter: spec.concurrency === 'adaptive' }
  return (['breaker', 'limiter'] as const).filter((kind) => isDeclared[kind])
}
