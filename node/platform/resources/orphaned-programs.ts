// Kills the child processes that are actors' resources, when their thread or process ends without disposing them.
import { programObservers } from './program-disposal.ts'

/** The programs of one thread or process. */
export class Programs {
  readonly #pids = new Set<number>()

  readonly note = (pid: number, isRunning: boolean): void => {
    if (isRunning) this.#pids.add(pid)
    else this.#pids.delete(pid)
  }

  /** Returns their ids. There is no grace period, because the actors' successors start at once. */
  killAll(): number[] {
    const pids = [...this.#pids]
    this.#pids.clear()
    for (const pid of pids) {
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        // It has exited, and its owner could not report that any more.
      }
    }
    return pids
  }
}

const ofProcess = new Programs()

/** Covers the programs of all threads. A second call does nothing. */
export function killProgramsAtExit(): void {
  if (programObservers.has(ofProcess.note)) return
  programObservers.add(ofProcess.note)
  process.on('exit', () => ofProcess.killAll())
}
