// Progress reporting: a redrawn bar on a terminal, periodic lines elsewhere.
import { sizeText, timeText } from './units.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'
import type { RedrawnLine } from './output.ts'
import type { Style } from './style.ts'

/** Delay before the bar first appears. */
const quietMs = 300
const redrawMs = 100
/** Interval between lines without a terminal. */
const tellMs = 5_000
/** Cells of the bar itself. */
const cellsMax = 30
/** Columns that the numbers beside the bar take at most. */
const numbersMax = 52
/** Weight of the latest sample in the moving average of the rate. */
const lastShare = 0.3

export interface ProgressDeps {
  readonly clock: Clock
  readonly style: Style
  /** What is being done: `journal verify`. */
  readonly name: string
  /** The unit; default a plain count. */
  readonly counts?: 'bytes' | undefined
  /** Undefined if redrawing is unsupported. */
  readonly line: RedrawnLine | undefined
  tell(text: string): void
}

export interface ProgressSample {
  readonly done: number
  readonly all: number
  readonly elapsedMs: number
  /** Units per second; 0 until known. */
  readonly rate: number
}

/** Tracks one operation. `report` is cheap because a timer does the rendering. */
export class Progress {
  readonly #deps: ProgressDeps
  readonly #startMs: number
  #alarm: Alarm
  #done = 0
  #all = 0
  #rate = 0
  #lookedMs: number
  #lookedDone = 0
  #isShown = false

  constructor(deps: ProgressDeps) {
    this.#deps = deps
    this.#startMs = this.#lookedMs = deps.clock.now()
    this.#alarm = this.#renderIn(deps.line === undefined ? tellMs : quietMs)
  }

  readonly report = (done: number, all: number): void => {
    this.#done = done
    this.#all = all
  }

  /** Stops reporting and clears the line. */
  end(): void {
    this.#alarm.cancel()
    if (this.#isShown) this.#deps.line?.clear()
  }

  #renderIn(ms: number): Alarm {
    const { clock } = this.#deps
    return clock.alarm(clock.now() + ms, () => this.#render())
  }

  #render(): void {
    const { line, clock } = this.#deps
    this.#alarm = this.#renderIn(line === undefined ? tellMs : redrawMs)
    // The total is not known yet.
    if (this.#all <= 0) return
    this.#measure(clock.now())
    const sample = {
      done: this.#done,
      all: this.#all,
      rate: this.#rate,
      elapsedMs: clock.now() - this.#startMs,
    }
    this.#isShown = true
    if (line === undefined) this.#deps.tell(progressText(sample, this.#deps))
    else line.show(progressLine(sample, this.#deps))
  }

  #measure(nowMs: number): void {
    const passedMs = nowMs - this.#lookedMs
    if (passedMs <= 0) return
    const rate = (Math.max(0, this.#done - this.#lookedDone) * 1_000) / passedMs
    this.#rate = this.#rate === 0 ? rate : this.#rate + (rate - this.#rate) * lastShare
    this.#lookedMs = nowMs
    this.#lookedDone = this.#done
  }
}

type ProgressFormat = Pick<ProgressDeps, 'style' | 'name' | 'counts'>

/** `journal verify  42 %, 1.2 GiB of 2.8 GiB, 310 MiB/s, 5s left`. */
export function progressText(sample: ProgressSample, { name, counts }: ProgressFormat): string {
  return `${name}  ${numbers(sample, counts)}`
}

/** The same with a bar, cut to the width of the terminal. */
export function progressLine(sample: ProgressSample, { style, counts }: ProgressFormat): string {
  const cells = Math.min(cellsMax, Math.max(0, style.columns - numbersMax - 4))
  const text = numbers(sample, counts)
  if (cells < 5) return text.slice(0, style.columns - 1)
  const filled = Math.floor(share(sample) * cells)
  const [full, empty] = style.isUnicode ? ['█', '░'] : ['#', '-']
  const bar = `${style.paint('active', full.repeat(filled))}${style.paint('faint', empty.repeat(cells - filled))}`
  return `${style.isUnicode ? bar : `[${bar}]`}  ${text.slice(0, style.columns - cells - 5)}`
}

/** Clamped, because the total may be an estimate. */
function share({ done, all }: ProgressSample): number {
  return Math.min(1, Math.max(0, done / all))
}

function numbers(sample: ProgressSample, counts: 'bytes' | undefined): string {
  const { done, all, rate } = sample
  const text = counts === 'bytes' ? sizeText : (count: number) => String(Math.round(count))
  const percent = `${Math.floor(share(sample) * 100)} %`.padStart(5)
  const left = rate > 0 ? `, ${timeText(roundedMs(((all - done) * 1_000) / rate))} left` : ''
  const speed = rate > 0 ? `, ${text(Math.round(rate))}/s` : ''
  return `${percent}, ${text(Math.min(done, all))} of ${text(all)}${speed}${left}`
}

/** Rounds an estimate up to whole seconds. */
function roundedMs(ms: number): number {
  return Math.max(0, Math.ceil(ms / 1_000) * 1_000)
}
