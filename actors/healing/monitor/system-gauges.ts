// Reads what the operating system and the real event loop measure.
import { statfs } from 'node:fs/promises'
import { cpus } from 'node:os'
import { monitorEventLoopDelay } from 'node:perf_hooks'

const lagResolutionMs = 200
/** High enough to show a full machine by the time that an overload is confirmed. */
const newReadingWeight = 0.7

export class LagGauge implements Disposable {
  readonly #delays = monitorEventLoopDelay({ resolution: lagResolutionMs })

  constructor() {
    this.#delays.enable()
  }

  /** The longest delay since the previous call. */
  takeMs(): number {
    const { max } = this.#delays
    this.#delays.reset()
    return Math.max(0, max / 1e6 - lagResolutionMs)
  }

  [Symbol.dispose](): void {
    this.#delays.disable()
  }
}

/** The busy share of all of the machine's cores, whichever processes use them. */
export class MachineCpuGauge {
  #before = cpuTimes()
  #share = 0

  /** Smoothed over the last few calls. */
  read(): number {
    const now = cpuTimes()
    const idleShare = (now.idleMs - this.#before.idleMs) / (now.allMs - this.#before.allMs)
    this.#before = now
    if (Number.isFinite(idleShare)) this.#share += newReadingWeight * (1 - idleShare - this.#share)
    return this.#share
  }
}

function cpuTimes(): { idleMs: number; allMs: number } {
  const total = { idleMs: 0, allMs: 0 }
  for (const { times } of cpus()) {
    total.idleMs += times.idle
    total.allMs += times.idle + times.user + times.nice + times.sys + times.irq
  }
  return total
}

export async function diskShare(folder: string): Promise<number> {
  const { blocks, bfree, bavail } = await statfs(folder)
  return (blocks - bfree) / (blocks - bfree + bavail)
}
