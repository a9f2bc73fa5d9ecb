// Rate-limited notifications of failures and recoveries, shown at the prompt.
import { Fault } from '../../../runtime/faults/fault.ts'
import { clusterEvents } from '../../commands/built-in/actors/inspect/event-streams.ts'
import { nodeEventKinds } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { EventKind } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { Node } from '../../node.ts'
import type { EventView } from '../../commands/framework/format/event-view.ts'
import type { Style } from '../../commands/framework/format/style.ts'

/** Maximum lines per flush; the rest are counted. */
const linesMax = 4
/** Minimum time between flushes. */
const pauseMs = 250

const notifiedKinds: readonly EventKind[] = [
  'failed',
  'restarted',
  'escalated',
  'quarantined',
  'hook-failed',
  'thread-lost',
  ...nodeEventKinds.filter((kind) => kind !== 'node-recovered'),
]

const good: ReadonlySet<EventKind> = new Set(['restarted', 'node-joined', 'node-thawed'])

/** Every node emits these, so only the local event is shown. */
const seenByAll: ReadonlySet<EventKind> = new Set(['node-joined', 'node-lost'])

/** Subscribes to events from the whole cluster until `close`. */
export class Notifications {
  readonly #node: Node
  readonly #style: Style
  readonly #tell: (text: string) => void
  readonly #waiting: EventView[] = []
  readonly #closed = new AbortController()
  #left = 0
  #isHeld = true
  #alarm: { cancel(): void } | undefined = undefined

  /** @param tell called with lines to show, between commands only */
  constructor(node: Node, style: Style, tell: (text: string) => void) {
    this.#node = node
    this.#style = style
    this.#tell = tell
    void this.#follow()
  }

  /** Buffers notifications while a command runs. */
  hold(): void {
    this.#isHeld = true
  }

  /** Flushes the buffer and resumes notifications. */
  release(): void {
    this.#isHeld = false
    this.#flush()
  }

  close(): void {
    this.#closed.abort()
    this.#alarm?.cancel()
  }

  /** Shows nothing if the subscriber limit has been reached. */
  async #follow(): Promise<void> {
    const { signal } = this.#closed
    try {
      for await (const event of clusterEvents(this.#node, { kinds: notifiedKinds }, signal))
        this.#onEvent(event)
    } catch (error) {
      if (!Fault.is(error)) throw error
    }
  }

  #onEvent(event: EventView): void {
    if (seenByAll.has(event.kind) && !this.#isOwn(event)) return
    if (this.#waiting.length < linesMax) this.#waiting.push(event)
    else this.#left++
    if (!this.#isHeld) this.#flushSoon()
  }

  #isOwn({ node = this.#node.name }: EventView): boolean {
    return node === this.#node.name
  }

  /** Deferred, to avoid writing from inside the code that emitted the event. */
  #flushSoon(): void {
    const { clock } = this.#node.runtime.host
    this.#alarm ??= clock.alarm(clock.now() + pauseMs, () => {
      this.#alarm = undefined
      if (!this.#isHeld) this.#flush()
    })
  }

  #flush(): void {
    const lines = this.#waiting.splice(0).map((event) => this.#lineOf(event))
    if (lines.length === 0) return
    if (this.#left > 0)
      lines.push(
        this.#style.paint(
          'faint',
          `${this.#style.characters.more} and ${this.#left} more; see them with "tail --since 1m"`,
        ),
      )
    this.#left = 0
    this.#tell(lines.join('\n'))
  }

  #lineOf(event: EventView): string {
    const { kind, path, text, node = '' } = event
    const where = this.#isOwn(event) ? '' : ` (${this.#style.safe(node, 120)})`
    const { ok, failed } = this.#style.characters
    const isGood = good.has(kind)
    const head = this.#style.paint(
      isGood ? 'good' : 'bad',
      `${isGood ? ok : failed} ${this.#style.safe(path, 200)} ${kind}${where}`,
    )
    return text === '' ? head : `${head}: ${this.#style.safe(text, 300)}`
  }
}
