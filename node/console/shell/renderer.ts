// Runs a command and renders its result or stream.
import { unlessAborted } from '../../../runtime/time/timeout.ts'
import { envelope } from '../../commands/framework/format/envelope.ts'
import { OK } from './outcome.ts'
import { Progress } from '../../commands/framework/format/progress.ts'
import { resultText } from '../../commands/framework/format/default-view.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Command } from '../../commands/framework/define.ts'
import type { CommandContext } from '../../commands/framework/context.ts'
import type { Content } from '../../commands/framework/format/envelope.ts'
import type { Outcome } from './outcome.ts'
import type { Output, Screen } from '../../commands/framework/format/output.ts'
import type { Style } from '../../commands/framework/format/style.ts'
import type { View } from '../../commands/framework/format/view.ts'
import type { Incomplete } from '../../commands/framework/dispatch/execute-on-node.ts'

export interface RenderContext {
  /** The node's own time. */
  readonly clock: Clock
  readonly style: Style
  readonly output: Output
  readonly isJson: boolean
  readonly signal: AbortSignal
  /** Background jobs must not take over the screen. */
  readonly isBackground?: boolean
}

/** A command that is ready to run. The input of a stream may be adapted to the output device. */
export interface Call {
  readonly name: string
  readonly view: View<unknown>
  readonly input: unknown
  run(input: unknown, context: CommandContext): unknown
}

const loadedViews = new WeakMap<object, View<unknown>>()

/** Loads a command's view, once. */
export async function viewOf({ view = { print: resultText } }: Command): Promise<View<unknown>> {
  if (typeof view !== 'function') return view
  const loaded = loadedViews.get(view) ?? (await view())
  loadedViews.set(view, loaded)
  return loaded
}

/** Runs a command with one answer. @throws what the command throws, and `command-cancelled` */
export async function renderResult(
  { name, view, input, run }: Call,
  surface: RenderContext,
): Promise<Outcome> {
  const { signal, style, output, isJson } = surface
  const progress = isJson ? undefined : progressOf(name, view, surface)
  let data: unknown
  try {
    const answer = Promise.resolve(run(input, { signal, progress: progress?.report }))
    data = await (view.hasLastWord === true ? answer : unlessAborted(signal, answer))
  } finally {
    progress?.end()
  }
  const text = isJson
    ? envelopeOf(surface, name, { data })
    : withMissingWarnings(view.print(data, style), data, style)
  if (text !== '') output.write(text)
  return view.isNo?.(data) === true ? { code: 1 } : OK
}

/** Appends warnings for threads and nodes missing from a result. */
function withMissingWarnings(text: string, data: unknown, style: Style): string {
  const { silent = [], silentNodes = [], refusedNodes = [], movingRoots = [] } = Object(data) as Incomplete
  const lines = [
    silent.length === 0 ? '' : `${listed('thread', silent.map(String))}: timed out; see "threads"`,
    silentNodes.length === 0 ? '' : `${listed('node', silentNodes)}: timed out; see "nodes"`,
    ...refusedNodes.map(({ node, code }) => `node ${node}: it refused with ${code}`),
    movingRoots.length === 0 ? '' : `${listed('root', movingRoots)}: still moving; try again`,
  ].filter((line) => line !== '')
  const told = lines.map((line) =>
    style.paint('warning', `${style.characters.more} without ${style.safe(line, 500)}`),
  )
  return [text, ...told].join('\n')
}

/** `thread 2`, `nodes b, c`. */
function listed(noun: string, names: readonly string[]): string {
  return `${noun}${names.length === 1 ? '' : 's'} ${names.join(', ')}`
}

function progressOf(
  name: string,
  { counts }: View<unknown>,
  { clock, style, output }: RenderContext,
): Progress {
  const line = output.takeLine()
  return new Progress({ clock, style, name, counts, line, tell: (text) => output.notice(text) })
}

/** Renders a stream until it ends or the user cancels or quits. Single use. */
export class StreamRenderer {
  readonly #name: string
  readonly #view: View<unknown>
  readonly #surface: RenderContext
  readonly #screen: Screen | undefined
  readonly #records: AsyncIterable<unknown>
  readonly #cancellation = new AbortController()
  readonly #either: AbortSignal
  #count = 0
  #hasFailed = false
  #isPaused = false

  /** Begins the stream. @throws what the command throws */
  constructor({ name, view, input, run }: Call, surface: RenderContext) {
    const { signal, isJson, style, output } = surface
    this.#name = name
    this.#view = view
    this.#surface = surface
    this.#either = AbortSignal.any([signal, this.#cancellation.signal])
    const suited = view.suit?.(input, style) ?? input
    this.#records = run(suited, { signal: this.#either }) as AsyncIterable<unknown>
    const takesScreen = !isJson && surface.isBackground !== true && view.screen !== undefined
    this.#screen = takesScreen ? output.takeScreen((key) => this.#key(key)) : undefined
    const head = isJson || this.#screen !== undefined ? '' : (view.head?.(suited, style) ?? '')
    if (head !== '') output.write(head)
  }

  async follow(): Promise<Outcome> {
    const { signal, isJson } = this.#surface
    try {
      await this.#follow(this.#records[Symbol.asyncIterator]())
    } finally {
      this.#screen?.restore()
    }
    if (isJson)
      this.#write({ end: { records: this.#count, reason: signal.aborted ? 'cancelled' : 'complete' } })
    if (signal.aborted) return { code: 130 }
    return this.#hasFailed ? { code: 1 } : OK
  }

  async #follow(records: AsyncIterator<unknown>): Promise<void> {
    const { isJson, style, output } = this.#surface
    try {
      for (;;) {
        const next = await unlessAborted(this.#either, records.next())
        if (next.done === true) return
        this.#count++
        this.#hasFailed ||= this.#view.isNo?.(next.value) ?? false
        if (isJson) this.#write({ data: next.value })
        else if (this.#screen === undefined) output.write(this.#view.print(next.value, style))
        else if (!this.#isPaused) this.#screen.show(this.#view.screen?.(next.value, style) ?? '')
      }
    } catch (error) {
      if (!this.#either.aborted) throw error
    } finally {
      // Not awaited: a command that ignores cancellation must not block the console.
      void records.return?.()
    }
  }

  #key(key: string): void {
    if (key === 'q') this.#cancellation.abort()
    if (key === 'space') this.#isPaused = !this.#isPaused
  }

  #write(content: Content): void {
    this.#surface.output.write(envelopeOf(this.#surface, this.#name, content))
  }
}

/** One line of JSON, at the node's own time. */
export function envelopeOf(
  { clock }: Pick<RenderContext, 'clock'>,
  command: string,
  content: Content,
): string {
  return envelope(command, clock.wall(), content)
}
