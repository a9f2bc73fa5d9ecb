// Keeps an execution of the workflow function in step with the history.
import { Execution } from './execution.ts'
import { copyHistory, historyEvents } from '../history/history.ts'
import { drainMicrotasks } from '../../../platform/drain-microtasks.ts'
import { rulesOf } from '../history/rules.ts'
import type { Owner } from '../../../../runtime/cell/context.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { StepRecord, History } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'
import type { Flow } from '../types.ts'

export type WorkflowBody = (flow: Flow, input: unknown) => unknown

type ReplayLog = Pick<RunLog, 'history' | 'copy'>

export class Replayer {
  readonly #log: ReplayLog
  readonly #body: WorkflowBody
  readonly #clock: Clock
  readonly #owner: Owner
  #execution: Execution | undefined = undefined
  /** The execution has requested every step of the history. */
  #isComplete = false

  constructor(log: ReplayLog, body: WorkflowBody, clock: Clock, owner: Owner) {
    this.#log = log
    this.#body = body
    this.#clock = clock
    this.#owner = owner
  }

  /** The next replay starts from the beginning. */
  discard(): void {
    this.#execution = undefined
    this.#isComplete = false
  }

  /** Delivers outcomes one at a time in recorded order, so that races end the same way in every execution. */
  async replay(): Promise<Execution> {
    const log = this.#log
    const { input, steps, finished, abort } = log.history
    if (this.#execution === undefined) {
      this.#execution = new Execution(log.history, this.#owner, (flow) => this.#body(flow, log.copy(input)))
      await drainMicrotasks(this.#clock)
    }
    const execution = this.#execution
    for (const key of finished.slice(execution.delivered, abort?.visible))
      if (!(await this.deliver(execution, steps.get(key) as StepRecord))) break
    return execution
  }

  /** A recorded step that the replayed function does not request. */
  missingStep(execution: Execution): StepRecord | undefined {
    if (this.#isComplete) return undefined
    const { steps } = this.#log.history
    const missing = steps
      .values()
      .find((step) => step.kind !== 'compensation' && execution.requestOf(step) === undefined)
    this.#isComplete = missing === undefined
    return missing
  }

  /** A patch that the run has taken, and that the replayed function does not ask for. */
  missingPatch(execution: Execution): string | undefined {
    const { patches, isRewound } = this.#log.history
    return isRewound === true ? undefined : patches?.values().find((name) => !execution.patches.has(name))
  }

  /** A second replayer for the same run. It records nothing. */
  another(): Replayer {
    return new Replayer(this.#log, this.#body, this.#clock, { ...this.#owner, rejected() {} })
  }

  /** A replayer for the same run, had these waits not received their signals. It records nothing. */
  without(loans: readonly string[]): Replayer {
    const history = copyHistory(this.#log.history)
    void historyEvents.loansReturned(history, loans)
    const log = { history, copy: <T>(value: T): T => this.#log.copy(value) }
    return new Replayer(log, this.#body, this.#clock, this.#owner)
  }

  async deliver(execution: Execution, step: StepRecord): Promise<boolean> {
    if (!execution.deliver({ ...step, result: this.#log.copy(step.result) })) return false
    await drainMicrotasks(this.#clock)
    return true
  }
}

/** The first recorded ask for which the run must pause, because the code now computes another payload. */
export function alteredAskOf(history: History, execution: Execution): StepRecord | undefined {
  return history.abort === undefined && rulesOf(history).pausesAtChangedAsks
    ? execution.alteredAsks[0]
    : undefined
}
