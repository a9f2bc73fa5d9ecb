// Name race workload: all nodes spawn the same name at once, then message, watch and stop the winner.
import { within } from '../../../runtime/time/timeout.ts'
import { machineMs } from './machine-clock.ts'
import { incarnationVariable, logEvent } from './member-log.ts'
import { recordingActor } from './recording-actors.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { MessageWorkload } from './message-workload.ts'
import type { Node } from '../../../node/node.ts'

/** Races are aligned to the machine clock. */
const raceEveryMs = 3_000
/** The winner's lifetime. */
const livesMs = 1_000
/** Timeout for outstanding down notifications at shutdown. */
const downTimeoutMs = 20_000

export class NameRaceWorkload {
  readonly #node: Node
  readonly #clock: Clock
  readonly #driver: MessageWorkload
  /** Names awaiting a down notification. */
  readonly #open = new Map<string, PromiseWithResolvers<void>>()
  readonly #watched = new Set<string>()
  #alarm: Alarm | undefined = undefined

  constructor(node: Node, clock: Clock, driver: MessageWorkload) {
    this.#node = node
    this.#clock = clock
    this.#driver = driver
  }

  start(after: number = Math.floor(machineMs() / raceEveryMs)): void {
    this.#alarm?.cancel()
    const number = after + 1
    this.#alarm = this.#clock.alarm(this.#clock.now() + number * raceEveryMs - machineMs(), () => {
      this.start(Math.max(number, Math.floor(machineMs() / raceEveryMs)))
      void this.#race(`race-${number}`)
    })
  }

  /** Waits for all down notifications, or the timeout. */
  async stop(): Promise<void> {
    this.#alarm?.cancel()
    for (const name of this.#open.keys()) this.#node.find(name)?.stop()
    const allDown = Promise.all([...this.#open.values()].map(({ promise }) => promise))
    await within(this.#clock, { ms: downTimeoutMs }, allDown)
    for (const path of this.#watched) logEvent({ type: 'ended', path, cause: 'stopped' })
    this.#watched.clear()
  }

  async #race(name: string): Promise<void> {
    // One spawn wins and the others find the name taken. A spawn that times out may still have won.
    await this.#node.spawn(recordingActor, { name, onNodeLoss: 'stop' }).catch(() => undefined)
    const ref = this.#node.find(name)
    if (ref === undefined) return
    const watch = `${process.pid} ${name}`
    const heard = Promise.withResolvers<void>()
    this.#open.set(name, heard)
    this.#watched.add(name)
    logEvent({ type: 'watched', watch, watcher: process.env[incarnationVariable], target: name })
    ref.watch(({ cause }) => {
      logEvent({ type: 'down', watch, cause })
      this.#open.delete(name)
      heard.resolve()
    })
    for (let count = 0; count < 3; count++) this.#driver.send(name)
    this.#clock.alarm(this.#clock.now() + livesMs, () => ref.stop())
  }
}
