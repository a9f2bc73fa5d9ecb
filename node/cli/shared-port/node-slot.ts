// Keeps one node of `troupe serve --store --nodes` running.
import { setTimeout as sleep } from 'node:timers/promises'
import { LocalProcess } from '../../cluster/local/local-process.ts'
import { statusMs } from './child.ts'
import type { Socket } from 'node:net'
import type { LocalProcessOptions } from '../../cluster/local/local-process.ts'
import type { ChildStatus } from './child.ts'

/** The first restart is immediate. The delay then doubles, until the node has run for `stableMs`. */
const backoff = { firstMs: 500, mostMs: 30_000, stableMs: 30_000 }
/** A node of `--nodes` whose main thread does not respond for this long is killed and restarted. */
export const childSilenceMsMax = 30_000

export interface SlotOptions extends Omit<LocalProcessOptions, 'ended' | 'messaged'> {
  readonly stopping: AbortSignal
  changed(): void
  /** The node has ended before it got this connection. */
  returned(socket: Socket): void
}

export class NodeSlot {
  status: ChildStatus = 'closed'
  readonly #options: SlotOptions
  #process: LocalProcess
  #heardMs = 0
  /** A stopping node whose requests have ended waits for `proceed` before it gives up its shards. */
  #phase: 'serving' | 'drained' | 'proceeding' = 'serving'
  /** Connections that the node has not confirmed yet, in order. */
  readonly #sent: Socket[] = []

  constructor(options: SlotOptions) {
    this.#options = options
    this.#process = this.#spawn()
  }

  get isResponsive(): boolean {
    return performance.now() - this.#heardMs < 4 * statusMs
  }

  get hasRequests(): boolean {
    return this.#phase === 'serving' && !this.#process.isOver && this.isResponsive
  }

  proceed(): void {
    if (this.#phase !== 'drained') return
    this.#phase = 'proceeding'
    this.#process.send('proceed')
  }

  /** How its process has ended. */
  get end(): string | undefined {
    return this.#process.end
  }

  /** From then on, the node is restarted whenever it ends. @throws {Fault} `local-failed` */
  async started(): Promise<void> {
    await this.#process.up()
    void this.#keepRunning()
    // Counting ticks does not blame the node for a pause of the whole machine.
    let silentMs = 0
    setInterval(() => {
      silentMs = this.isResponsive || this.status === 'closed' ? 0 : silentMs + statusMs
      if (silentMs !== childSilenceMsMax) return
      process.stderr.write(`The node ${this.#options.name} has not responded for ${silentMs} ms\n`)
      this.kill()
    }, statusMs).unref()
  }

  kill(): void {
    void this.#process.kill()
  }

  take(socket: Socket): void {
    this.#sent.push(socket)
    this.#process.send('connection', socket)
  }

  stop(graceMs: number): Promise<void> {
    return this.#process.stop(graceMs)
  }

  async #keepRunning(): Promise<void> {
    const { name, stopping } = this.#options
    for (let delayMs = 0; ; delayMs = Math.min(backoff.mostMs, Math.max(backoff.firstMs, 2 * delayMs))) {
      const startMs = performance.now()
      await this.#process.ended()
      if (stopping.aborted) return
      if (performance.now() - startMs > backoff.stableMs) delayMs = 0
      process.stderr.write(`The node ${name} has ended with ${this.end}; restarting it in ${delayMs} ms\n`)
      await sleep(delayMs)
      if (stopping.aborted) return
      this.#process = this.#spawn()
    }
  }

  #spawn(): LocalProcess {
    const report = (status: ChildStatus | undefined): void => {
      if (status === undefined) return
      this.status = status
      if (status === 'ready') this.#phase = 'serving'
      this.#heardMs = performance.now()
      this.#options.changed()
    }
    return new LocalProcess({
      ...this.#options,
      messaged: (message) => {
        if (message === 'taken') this.#sent.shift()?.destroy()
        else if (message === 'drained') {
          this.#phase = 'drained'
          report(this.status)
        } else report((message as { status?: ChildStatus } | null)?.status)
      },
      ended: () => {
        report('closed')
        for (const socket of this.#sent.splice(0)) this.#options.returned(socket)
      },
    })
  }
}
