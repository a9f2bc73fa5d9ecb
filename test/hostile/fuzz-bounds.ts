// Checks a fuzz run for stalls, leaks and uncaught errors, tolerating timing noise.
import { collectGarbage } from '../../node/platform/system/garbage-collector.ts'

/** Limits on the time per input and on retained memory. */
export const stallMs = 50
export const grownBytesMax: number = 32 * 2 ** 20

export interface FuzzRun {
  /** Indexes of the inputs that took longer than `stallMs`. */
  readonly stalls: readonly number[]
  /** Heap growth after the first tenth of the inputs. */
  readonly grownBytes: number
  /** Uncaught errors. */
  readonly thrown: readonly unknown[]
}

/**
 * Repeats a run that stalled: with the same seed, a real stall recurs at the same input. Shared machines
 * occasionally add 100 ms, even to thread CPU time.
 */
export async function retryOnStall<Run extends FuzzRun>(play: () => Run | Promise<Run>): Promise<Run> {
  const run = await play()
  if (run.stalls.length === 0) return run
  const again = await play()
  return { ...run, stalls: run.stalls.filter((number) => again.stalls.includes(number)) }
}

export function violationsOf({ stalls, grownBytes, thrown }: FuzzRun): string[] {
  return [
    ...stalls.map((number) => `number ${number} took longer than ${stallMs} ms, each time`),
    ...(grownBytes > grownBytesMax ? [`the heap has grown by ${mebibytes(grownBytes)} MiB`] : []),
    ...thrown.map((one) => `thrown: ${one instanceof Error ? one.stack : String(one)}`),
  ]
}

/** Times consecutive inputs, starting at construction. */
export class StallWatch {
  readonly stalls: number[] = []
  slowestMs = 0
  #count = 0

  time(run: () => void): void {
    const startMs = cpuMs()
    run()
    const tookMs = cpuMs() - startMs
    this.#count++
    if (tookMs > stallMs) this.stalls.push(this.#count)
    this.slowestMs = Math.max(this.slowestMs, tookMs)
  }
}

/** This thread's live heap after a full collection. */
export function heapBytes(): number {
  collectGarbage('major')
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

export function mebibytes(bytes: number): string {
  return (bytes / 2 ** 20).toFixed(1)
}

/** Thread CPU time, so that other processes do not cause stalls. */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}
