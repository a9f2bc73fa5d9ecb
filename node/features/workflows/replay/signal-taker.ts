// Decides which wait of a workflow receives a signal.
//
// A wait that has lost a race must not use up a signal, unless the function has awaited it again. Only running the
// function tells which is the case, so a signal is tried first. If it fulfils a loser and does nothing else, it is only
// lent: the loser's callbacks run, but the signal stays stored, and a later wait takes it over unless the run has come
// to depend on the loan.
import type { Execution } from './execution.ts'
import type { StepRequest } from '../steps/step-request.ts'
import type { StepRecord, StoredSignal } from '../history/history.ts'
import type { Replayer } from './replayer.ts'
import type { RunLog } from '../history/run-log.ts'

/** A stored signal with the time at which a wait would receive it. */
type OfferedSignal = StoredSignal & { readonly atMs: number }

interface Choice {
  /** The receipts that let the function continue, in order. */
  readonly taken: readonly StepRecord[]
  /** Those that only fulfilled a loser. */
  readonly ignored: readonly StepRecord[]
}

export class SignalTaker {
  readonly #log: RunLog
  readonly #replayer: Replayer
  /** The execution, and the size of the history, when no wait last wanted a stored signal. */
  #refused: { readonly execution: Execution; readonly size: string } | undefined = undefined

  constructor(log: RunLog, replayer: Replayer) {
    this.#log = log
    this.#replayer = replayer
  }

  /** Records the oldest signal that a wait accepts, and returns whether the caller must replay again. */
  async take(execution: Execution, atMs: number): Promise<boolean> {
    const [log, replayer] = [this.#log, this.#replayer]
    const { signals: stored, loans = [] } = log.history
    if (stored.length === 0) return false
    if (this.#refused?.execution === execution && this.#refused.size === this.#size) return false
    const signals = Array.from(stored, (signal) => ({ ...signal, atMs }))
    if (candidates(execution.waits, signals).next().done === true) return false
    if (await this.keepNeededLoan(execution)) return true
    const lent = loans.map(({ wait }) => wait.key)
    const { taken, ignored } = await choose(lent.length === 0 ? replayer : replayer.without(lent), signals)
    const isLent = (receipt: StepRecord): boolean =>
      log.history.loans?.some(
        ({ signal, wait }) => signal === signalOf(receipt) || wait.key === receipt.key,
      ) === true
    if (taken.some((receipt) => isLent(receipt))) {
      log.record('loansReturned', lent)
      replayer.discard()
    }
    for (const receipt of taken) log.record('stepChanged', receipt)
    if (taken.length > 0) return true
    // A loan must not overtake a signal that the function will probably wait for again.
    const waited = new Set(
      execution.requests
        .values()
        .flatMap(({ kind, name, anyOf }) => anyOf ?? (kind === 'signal' ? [name] : [])),
    )
    const oldest = signals.find(({ name }) => waited.has(name))
    const loan = ignored.find((receipt) => signalOf(receipt) === oldest?.name && !isLent(receipt))
    if (loan !== undefined) log.record('lent', loan)
    else this.#refused = { execution: await replayer.replay(), size: this.#size }
    return loan !== undefined || this.#refused?.execution !== execution
  }

  /** Consumes a lent signal without which the function would not be where it is. Returns whether there was one. */
  async keepNeededLoan(execution: Execution): Promise<boolean> {
    const returned: string[] = []
    for (const { wait } of this.#log.history.loans ?? []) {
      returned.push(wait.key)
      const { requests, outcome } = await this.#replayer.without(returned).replay()
      const isSame =
        (outcome === undefined) === (execution.outcome === undefined) &&
        requests.size === execution.requests.size &&
        requests.keys().every((key) => execution.requests.has(key))
      if (isSame) continue
      this.#log.record('loanKept', wait.key)
      return true
    }
    return false
  }

  get #size(): string {
    const { finished, signals } = this.#log.history
    return `${finished.length} ${signals.length}`
  }
}

/** Leaves the replayer's execution with only the taken receipts delivered, or discards it. */
async function choose(replayer: Replayer, signals: readonly OfferedSignal[]): Promise<Choice> {
  const execution = await replayer.replay()
  const ignored: StepRecord[] = []
  for (const receipt of candidates(execution.waits, signals)) {
    if (!(await accepts(replayer, execution, receipt))) ignored.push(receipt)
    else if (ignored.length === 0) return { taken: [receipt], ignored }
    else {
      const taken = withSignals(
        execution,
        [...(await neededBy(replayer, ignored, receipt)), receipt],
        signals,
      )
      replayer.discard()
      return { taken, ignored }
    }
  }
  if (ignored.length > 0) replayer.discard()
  return { taken: [], ignored }
}

/** The ignored receipts that `last` depends on, as in a `Promise.all` of two losers. */
async function neededBy(
  replayer: Replayer,
  ignored: readonly StepRecord[],
  last: StepRecord,
): Promise<readonly StepRecord[]> {
  const acceptsAfter = async (earlier: readonly StepRecord[]): Promise<boolean> => {
    replayer.discard()
    const execution = await replayer.replay()
    for (const receipt of earlier) await replayer.deliver(execution, receipt)
    return await accepts(replayer, execution, last)
  }
  if (await acceptsAfter([])) return []
  let needed = ignored
  for (const receipt of ignored) {
    const rest = needed.filter((other) => other !== receipt)
    if (await acceptsAfter(rest)) needed = rest
  }
  return needed
}

/** Gives each receipt a signal of its own. None if there are too few. */
function withSignals(
  { requests }: Execution,
  receipts: readonly StepRecord[],
  signals: readonly OfferedSignal[],
): StepRecord[] {
  const stored = [...signals]
  const paired = receipts.map((receipt) => {
    const index = stored.findIndex(({ name }) => name === signalOf(receipt))
    const [signal] = index < 0 ? [] : stored.splice(index, 1)
    return signal && receiptOf(requests.get(receipt.key) as StepRequest, signal)
  })
  return paired.every((receipt) => receipt !== undefined) ? paired : []
}

async function accepts(replayer: Replayer, execution: Execution, receipt: StepRecord): Promise<boolean> {
  const { lateEntrants, requests } = execution
  const { size } = requests
  await replayer.deliver(execution, receipt)
  return execution.lateEntrants === lateEntrants || requests.size > size || execution.outcome !== undefined
}

function signalOf({ name, signal = name }: StepRecord): string {
  return signal
}

/** Pairs each wait with the oldest signal that it accepts, in the order in which the signals arrived. */
function* candidates(
  waits: readonly StepRequest[],
  signals: readonly OfferedSignal[],
): Generator<StepRecord> {
  const left = new Set(waits)
  const seen = new Set<string>()
  for (const signal of signals) {
    if (left.size === 0) return
    if (seen.has(signal.name)) continue
    seen.add(signal.name)
    for (const wait of left)
      if ((wait.anyOf ?? [wait.name]).includes(signal.name) && left.delete(wait))
        yield receiptOf(wait, signal)
  }
}

function receiptOf({ key, name, kind, anyOf }: StepRequest, signal: OfferedSignal): StepRecord {
  const { atMs, caller } = signal
  const step = {
    key,
    name,
    kind,
    status: 'completed',
    attempts: 0,
    atMs,
    ...(caller !== undefined && { caller }),
  } as const
  if (anyOf === undefined) return { ...step, result: signal.payload }
  return { ...step, signal: signal.name, result: { name: signal.name, payload: signal.payload } }
}
