// Background tasks: asynchronous work whose result returns to the actor as a message.
import { inTrace } from '../cell/diagnostics/active-trace.ts'
import { invariant } from '../base/invariant.ts'
import { contextMessage, inContextOf } from '../cell/context.ts'
import { Fault } from '../faults/fault.ts'
import { taskName, withHeader } from '../protocol/call-message.ts'
import { CallEnvelope, Envelope } from '../protocol/envelope.ts'
import { randomId } from '../messaging/outgoing-call.ts'
import { checkPayload } from '../messaging/ref.ts'
import { deadLetterFault } from '../messaging/router.ts'
import { addActivity, capacityFault, findActivity, removeActivity } from './activities.ts'
import { currentMessage } from '../cell/current-message.ts'
import type { Cell } from '../cell/cell.ts'
import type { TaskOptions } from '../definitions/handler-api.ts'
import type { Message, Metadata } from '../protocol/call-message.ts'
import type { Outcome } from '../protocol/envelope.ts'
import type { Activity } from './work.ts'

type TaskBody = (signal: AbortSignal) => unknown

/** @throws {Fault} `message-unknown` `payload-unencodable` */
export function checkTask(cell: Cell, options: TaskOptions): void {
  const { host, definition } = cell
  for (const name of [options.done, options.failed]) {
    if (name !== undefined && !definition.understands(name))
      throw deadLetterFault({ to: cell, name }, 'message-unknown')
  }
  if (host.isStrict) checkPayload(host, `start a task in "${cell.path}"`, options.context)
}

/** @throws {Fault} `work-full`, and those of `checkTask` */
export function startTask(cell: Cell, body: TaskBody, options: TaskOptions): string {
  const { host } = cell
  checkTask(cell, options)
  const key = options.key ?? randomId(host.random)
  cancelTask(cell, key)
  const full = capacityFault(cell)
  if (full !== undefined) throw full
  const task = new Task(cell, { ...options, key })
  addActivity(cell, task)
  host.clock.soon(() => void task.run(body))
  return key
}

/** Fails the actor like a task without `failed`, but before its queued messages. Only the first error counts. */
export function failBeforeNextMessage(cell: Cell, error: unknown): void {
  const task = new Task(cell, { key: '$uncaught' })
  if (findActivity(cell, task.key) !== undefined) return
  task.outcome = { error }
  addActivity(cell, task)
  cell.accepted++
  cell.mailbox.unshift(new Envelope(cell, taskName, task.key, cell, undefined))
  cell.wake()
}

/** Reports a task whose function was left behind, as a move reports a running one. */
export function reportInterrupted(cell: Cell, options: TaskOptions): void {
  const fault = taskInterrupted(cell, options)
  if (options.failed === undefined) cell.self?.log.warn(fault.message)
  else startTask(cell, () => Promise.reject(fault), options)
}

/** Inside a task: runs code with this metadata in place of what the task has inherited. */
export function withMetadata<T>(metadata: Metadata | undefined, run: () => T): T {
  const task = contextMessage()
  invariant(task?.call !== undefined, 'Metadata was replaced outside a task')
  return inContextOf(
    new CallEnvelope(task, { ...task.call, metadata }),
    () => inTrace(metadata, run),
    undefined,
  )
}

export function cancelTask(cell: Cell, key: string): boolean {
  const task = findActivity(cell, `task:${key}`)
  if (task === undefined) return false
  removeActivity(cell, task)
  task.abort(
    new Fault('task-cancelled', `Cannot finish task "${key}" of "${cell.path}": it was cancelled`, {
      hint: 'Return from the task; its result is ignored.',
    }),
  )
  return true
}

/** Returns a finished task's message, or its error if the supervisor must handle it. */
export function takeTaskResult(cell: Cell, key: unknown): Message | { readonly error: unknown } | undefined {
  const task = typeof key === 'string' ? findActivity(cell, key) : undefined
  if (!(task instanceof Task) || task.outcome === undefined) return undefined
  removeActivity(cell, task)
  return task.messageFor(task.outcome) ?? ('error' in task.outcome ? task.outcome : undefined)
}

/** The messages of up to `max` finished tasks that are next in the mailbox. They are still delivered, unless cancelled. */
export function nextTaskResults(cell: Cell, max: number): Message[] {
  const messages: Message[] = []
  for (const { name, payload } of cell.mailbox.peek(max)) {
    if (name !== taskName) break
    const task = typeof payload === 'string' ? findActivity(cell, payload) : undefined
    const message =
      task instanceof Task && task.outcome !== undefined ? task.messageFor(task.outcome) : undefined
    if (message !== undefined) messages.push(message)
  }
  return messages
}

class Task implements Activity {
  readonly key: string
  readonly startedBy: string
  outcome: Outcome | undefined = undefined
  readonly #cell: Cell
  readonly #options: TaskOptions
  readonly #metadata: Metadata | undefined
  readonly #controller = new AbortController()

  constructor(cell: Cell, options: TaskOptions) {
    this.key = `task:${options.key}`
    this.#cell = cell
    this.#options = options
    const message = currentMessage(cell)
    this.startedBy = message?.name ?? taskName
    this.#metadata = message?.call?.metadata
  }

  get isUninterruptible(): boolean {
    return this.outcome === undefined && this.#options.isInterruptible !== true
  }

  /** Includes a finished task, until the actor has handled its result. */
  get awaitedAs(): string | undefined {
    return this.#options.isInterruptible === true ? undefined : `task ${this.#options.key}`
  }

  async run(body: TaskBody): Promise<void> {
    const cell = this.#cell
    const { signal } = this.#controller
    if (findActivity(cell, this.key) !== this) return
    const marker = new Envelope(cell, taskName, this.key, cell, undefined)
    const context = new CallEnvelope(marker, { wrapper: marker, metadata: this.#metadata, signal })
    try {
      this.outcome = {
        reply: await inContextOf(context, () => inTrace(this.#metadata, () => body(signal)), undefined),
      }
    } catch (error) {
      this.outcome = { error }
    }
    if (signal.aborted) return
    // A full mailbox must not lose the result.
    cell.accepted++
    cell.mailbox.push(marker)
    cell.wake()
  }

  messageFor(outcome: Outcome): Message | undefined {
    const { key, done, failed, context } = this.#options
    const name = 'error' in outcome ? failed : done
    if (name === undefined) return undefined
    const result = 'error' in outcome ? { fault: this.#faultOf(outcome.error) } : { value: outcome.reply }
    return withHeader({ name, payload: { key, ...result, context } }, { metadata: this.#metadata })
  }

  abort(fault: Fault): void {
    this.#controller.abort(fault)
  }

  handOver(): Message | undefined {
    const cell = this.#cell
    const interrupted = taskInterrupted(cell, this.#options)
    this.abort(interrupted)
    const outcome = this.outcome ?? { error: interrupted }
    const message = this.messageFor(outcome)
    if (message === undefined && 'error' in outcome) cell.self?.log.warn(this.#faultOf(outcome.error).message)
    return message
  }

  #faultOf(error: unknown): Fault {
    return Fault.wrap(
      error,
      'task-failed',
      `Cannot finish task "${this.#options.key}" of "${this.#cell.path}"`,
    )
  }
}

function taskInterrupted({ path }: Cell, { key }: TaskOptions): Fault {
  return new Fault('task-interrupted', `Cannot finish task "${key}" of "${path}": the actor is moving`, {
    hint: 'Start the task again in its `failed` handler.',
    outcome: 'unknown',
  })
}
