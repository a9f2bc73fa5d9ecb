// Reads the message of a hung handler, and kills its actor only if that same message is still running.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { deserialize, serialize } from 'node:v8'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

/** The serialized payload of a message that can be set aside. */
const setAsideBytesMax = 262_144

export interface RunningMessage {
  readonly id: string
  readonly name: string
  /** The output of `v8.serialize` as base64; null if it is too large or would not read back the same. */
  readonly payload: string | null
  readonly sender: string | null
  /** A reliable message, which its sender keeps until it is handled. */
  readonly isRedelivered: boolean
  /** Whether a reliable message has used up `triesMax`. Crashes count, and kills through this method. */
  readonly isLastTry: boolean
  /** Whether a caller asked, and so may send the message again after a failure. */
  readonly isAsk: boolean
  /** False only if its handler has neither persisted nor saved. */
  readonly hasWritten: boolean
}

interface Request {
  readonly path: string
  readonly kill?: string
}

const ids = new WeakMap<object, string>()

export const runningMessageProbe: Probe<Request, RunningMessage | null> = {
  name: 'thread-running-message',
  run({ runtime, operator }, { path, kill }) {
    const cell = runtime.cellAt(path)
    if (cell?.current === undefined) return null
    const { name, payload, from, origin } = cell.current
    const message = {
      id: idOf(cell.current),
      name,
      payload: encode(payload),
      sender: from?.path ?? null,
      isRedelivered: origin?.receipt !== undefined && origin.receipt.willBeRedelivered,
      isLastTry: origin?.receipt?.isLastTry === true,
      isAsk: origin?.isAsk === true,
      hasWritten: cell.hasWritten,
    }
    if (kill !== message.id) return message
    if (message.isRedelivered) origin?.receipt?.abandon?.()
    operator.kill(cell)
    return message
  },
}

export async function readRunningMessage(
  node: CommandNode,
  input: Request,
  signal: AbortSignal,
): Promise<RunningMessage | undefined> {
  const { parts, silent } = await gather(node, runningMessageProbe, { input, signal })
  const message = parts.find(({ data }) => data !== null)?.data ?? undefined
  if (message !== undefined || silent.length === 0) return message
  throw new Fault(
    'thread-lost',
    `Cannot read the message of "${input.path}": thread ${silent.join(', ')} does not respond`,
    {
      hint: 'Try again.',
    },
  )
}

function idOf(envelope: object): string {
  const id = ids.get(envelope) ?? randomUUID()
  ids.set(envelope, id)
  return id
}

function encode(payload: unknown): string | null {
  try {
    const bytes = serialize(payload)
    return bytes.length <= setAsideBytesMax && isDeepStrictEqual(deserialize(bytes), payload)
      ? bytes.toString('base64')
      : null
  } catch {
    return null
  }
}
