// Client that runs an admin command in another thread or node.
import { expired, unlessAborted, within } from '../../../../runtime/time/timeout.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { RecordBatch, CommandRequest } from '../../../hosting/thread-rpc/command-protocol.ts'
import type { CommandNode } from '../context.ts'

export interface RemoteCall {
  readonly coordinator: ThreadCoordinator
  readonly thread: number
  readonly name: string
  readonly input: unknown
}

/** Unique in the process, and so in each node. */
let lastId = 0

/**
 * Runs a single-result command. Cancellation is forwarded to the remote side.
 * @throws {Fault} the command's faults, `thread-lost`, `command-cancelled`
 */
export async function runRemote(call: RemoteCall, signal: AbortSignal): Promise<unknown> {
  const { name, input } = call
  const id = ++lastId
  const answer = send(call, { act: 'run', id, name, input })
  try {
    const text = await unlessAborted(signal, answer)
    return text === '' ? undefined : (JSON.parse(text) as unknown)
  } catch (fault) {
    if (signal.aborted) cancel(call, id)
    // Avoid an unhandled rejection.
    answer.catch(() => undefined)
    throw fault
  }
}

/**
 * Runs a single-result command on another member, and cancels it there after `ms`.
 * @returns the result, or `expired`
 * @throws {Fault} those of `runRemote`
 */
export async function runOnMember(
  { coordinator, runtime }: Pick<CommandNode, 'coordinator' | 'runtime'>,
  member: number,
  { name, input, ms, signal }: { name: string; input: unknown; ms: number; signal?: AbortSignal },
): Promise<unknown> {
  invariant(coordinator !== undefined, 'A cluster node must have a thread coordinator')
  const timeout = new AbortController()
  const either = signal === undefined ? timeout.signal : AbortSignal.any([signal, timeout.signal])
  const result = await within(
    runtime.host.clock,
    { ms },
    runRemote({ coordinator, thread: -member, name, input }, either),
  )
  if (result === expired) timeout.abort()
  return result
}

/** A batch and the number of records dropped before it. */
export type RemoteBatch = Pick<RecordBatch, 'records' | 'dropped'>

/**
 * Opens a remote stream immediately; the caller must iterate it. Batches are pulled one at a time.
 * @throws {Fault} during iteration: the command's faults, `thread-lost`
 */
export function openRemote(call: RemoteCall, signal: AbortSignal): AsyncIterable<RemoteBatch> {
  const { name, input } = call
  const id = ++lastId
  const opened = send(call, { act: 'open', id, name, input })
  opened.catch(() => undefined)
  return batches(call, id, opened, signal)
}

async function* batches(
  call: RemoteCall,
  id: number,
  opened: Promise<string>,
  signal: AbortSignal,
): AsyncGenerator<RemoteBatch, void, void> {
  let isOpen = true
  const stop = (): void => {
    if (isOpen) cancel(call, id)
    isOpen = false
  }
  signal.addEventListener('abort', stop, { once: true })
  try {
    await opened
    if (signal.aborted) return
    for (;;) {
      const batch = JSON.parse(await send(call, { act: 'next', id })) as RecordBatch
      if (batch.isEnd) isOpen = false
      yield batch
      if (batch.isEnd) return
    }
  } catch (fault) {
    isOpen = false
    throw fault
  } finally {
    signal.removeEventListener('abort', stop)
    stop()
  }
}

function cancel(call: RemoteCall, id: number): void {
  // A thread that is lost has nothing left to cancel.
  send(call, { act: 'cancel', id }).catch(() => undefined)
}

function send({ coordinator, thread }: RemoteCall, command: CommandRequest): Promise<string> {
  return coordinator.call(thread, 'verb', command)
}
