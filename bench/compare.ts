// Compares the peers of a program, each in its own process, by interleaving their repetitions.
import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { median } from './quantile.ts'
import { peersOf } from './suite.ts'
import type { ChildProcess } from 'node:child_process'
import type { FigureSpec, Program, Suite } from './suite.ts'
import type { Peer, Sample } from './workload.ts'

/** The median of one figure for each peer that ran. */
export interface Result extends Readonly<Partial<Record<Peer, number>>> {
  readonly spec: FigureSpec
  readonly runs: number
}

/** Timeout for a hung repetition. */
const repetitionMsMax = 180_000
/** Grace period for a child to exit after it is disconnected. */
const endMsMax = 10_000

/** Reports completed and total repetitions. */
export type Progress = (done: number, of: number) => void

/**
 * Runs one program. Peers run one at a time, in alternating order, so that noise affects them equally. Warm-ups are
 * discarded.
 * @throws if a peer's process exits early or times out
 */
export async function compare(
  suite: Suite,
  program: Program,
  options: { readonly runs: number; readonly onProgress?: Progress },
): Promise<Result[]> {
  const runs = Math.min(options.runs, program.runsMax ?? options.runs)
  const rounds = program.warmUps + runs
  await using stack = new AsyncDisposableStack()
  const runners = peersOf(suite, program).map((peer) => stack.use(new Runner(suite.name, program.name, peer)))
  for (let round = 0; round < rounds; round++) {
    for (const runner of round % 2 === 0 ? runners : runners.toReversed()) {
      const sample = await runner.repeat()
      if (round >= program.warmUps) runner.samples.push(sample)
    }
    options.onProgress?.(round + 1, rounds)
  }
  return program.figures.map((spec) => ({
    spec,
    ...Object.fromEntries(runners.map(({ peer, samples }) => [peer, medianOf(samples, spec.name)])),
    runs,
  }))
}

function medianOf(samples: readonly Sample[], name: string): number {
  return median(samples.map((sample) => valueOf(sample, name)))
}

function valueOf(sample: Sample, name: string): number {
  const value = sample[name]
  if (value === undefined) throw new Error(`the workload did not measure "${name}"`)
  return value
}

/** Controls one peer's process. */
class Runner implements AsyncDisposable {
  readonly peer: Peer
  /** Excludes warm-ups. */
  readonly samples: Sample[] = []
  readonly #child: ChildProcess
  readonly #what: string
  readonly #ended: Promise<void>

  constructor(suite: string, program: string, peer: Peer) {
    this.peer = peer
    this.#what = `${program} of ${peer}`
    // The child runs from the same kind of file: sources from the sources, the build from the build.
    const entry = fileURLToPath(
      new URL(`./child.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url),
    )
    this.#child = fork(entry, [suite, program, peer], { execArgv: [...process.execArgv, '--expose-gc'] })
    this.#ended = new Promise((resolve) => this.#child.once('exit', () => resolve()))
  }

  async repeat(): Promise<Sample> {
    const { promise, resolve, reject } = Promise.withResolvers<Sample>()
    const onExit = (code: number | null): void =>
      reject(new Error(`${this.#what} exited early with code ${code ?? 'none'}`))
    this.#child.once('exit', onExit)
    const late = setTimeout(
      () => reject(new Error(`${this.#what} timed out after ${repetitionMsMax / 1_000} s`)),
      repetitionMsMax,
    )
    // The child sends nothing but samples.
    this.#child.once('message', (sample) => resolve(sample as Sample))
    this.#child.send('repeat')
    try {
      return await promise
    } finally {
      clearTimeout(late)
      this.#child.off('exit', onExit)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.connected) this.#child.disconnect()
    const late = setTimeout(() => this.#child.kill('SIGKILL'), endMsMax)
    await this.#ended
    clearTimeout(late)
  }
}
