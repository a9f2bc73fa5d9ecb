// Sends a steady stream of tells and asks to roots, and logs the results.
import { Fault } from '../../../runtime/faults/fault.ts'
import { pauseBorneMsMax } from '../../testing/history/member-faults.ts'
import { logEvent } from './member-log.ts'
import { recordingEntity } from './recording-actors.ts'
import { PauseMeter } from './pause-meter.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Node } from '../../../node/node.ts'
import type { Ref } from 'troupe'

/** Ask timeout. */
export const askMs = 2_000
/** Every nth message is an ask. */
const asksEvery = 5

export class MessageWorkload {
  readonly #node: Node
  readonly #clock: Clock
  readonly #from: string
  readonly #pauseMeter: PauseMeter
  readonly #open = new Set<Promise<void>>()
  readonly #seqs = new Map<string, number>()
  #alarm: Alarm | undefined = undefined

  constructor(node: Node, clock: Clock) {
    this.#node = node
    this.#clock = clock
    this.#pauseMeter = new PauseMeter(clock, (ms) => {
      // A longer pause justifies removing the node, whatever its cause.
      if (ms > pauseBorneMsMax) logEvent({ type: 'note', kind: 'node-still', why: String(Math.ceil(ms)) })
    })
    this.#from = `${node.name}-${process.pid}`
  }

  /** Replaces the set of target roots. */
  start(roots: readonly string[], everyMs: number): void {
    this.#alarm?.cancel()
    const turn = (): void => {
      for (const root of roots) this.send(root)
      this.#alarm = this.#clock.alarm(this.#clock.now() + everyMs, turn)
    }
    turn()
  }

  /** Resolves once all asks have ended. */
  async stop(): Promise<void> {
    this.#alarm?.cancel()
    await Promise.all(this.#open)
  }

  #refOf(root: string): Ref | undefined {
    const [definition, key = ''] = root.split('/')
    return definition === recordingEntity.name
      ? this.#node.entity(recordingEntity, key)
      : this.#node.find(root)
  }

  send(root: string): void {
    const ref = this.#refOf(root)
    if (ref === undefined) return
    const seq = (this.#seqs.get(root) ?? 0) + 1
    this.#seqs.set(root, seq)
    const from = this.#from
    const id = `${from} ${root} ${seq}`
    const message = { id, from, seq }
    logEvent({ type: 'sent', id, from, to: root, seq })
    if (seq % asksEvery !== 0) {
      ref.tell('count', message)
      return
    }
    logEvent({ type: 'asked', id, timeoutMs: askMs, to: root })
    const stillBefore = this.#pauseMeter.ms
    const dueMs = this.#clock.now() + askMs
    const answered = (how: string, what: object): void => {
      const lateMs = Math.max(0, this.#clock.now() - dueMs)
      logEvent({
        type: 'answered',
        id,
        how,
        stillMs: Math.min(lateMs, this.#pauseMeter.ms - stillBefore),
        ...what,
      })
    }
    const asked = ref.ask('echo', message, { timeoutMs: askMs }).then(
      (echo) => answered('reply', { echo }),
      (fault: unknown) => {
        const code = Fault.is(fault) ? fault.code : String(fault)
        answered(code === 'ask-expired' ? 'expired' : 'fault', { code })
      },
    )
    this.#open.add(asked)
    void asked.finally(() => this.#open.delete(asked))
  }
}
