// Gives a message of a keyed command or of a workflow's step its key and its claim, whichever way it is sent.
import { contextErrand, contextOwner, inheritedMetadata } from '../cell/context.ts'
import { taskName } from '../protocol/call-message.ts'
import type { AskOptions } from '../definitions/actor.ts'
import type { CallHeader } from '../protocol/call-message.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { Host } from '../cell/cell.ts'
import type { NextKey, RepeatedWork } from '../cell/context.ts'

export type KeyHeader = Pick<CallHeader, 'retryKey' | 'keepsRetryKey' | 'keyCaller'>

export interface KeyedSend {
  /** Empty if the sender has given a key of its own. */
  readonly key: KeyHeader
  /** What the message must wait for, if anything. It rejects with `key-reused`. */
  readonly claim: Promise<void> | undefined
  /** Sends a request after its claim, unless an earlier attempt has gone on after its refusal. */
  request<T>(send: () => Promise<T>): Promise<T>
  /** Set if a step must report that this message may have changed its receiver. */
  readonly acted: (() => void) | undefined
}

/** Undefined unless the running code is a command whose call has a key, or a workflow's step. */
export function repeatedWork(cause: Envelope | undefined): (RepeatedWork & { nextKey: NextKey }) | undefined {
  if (cause !== undefined && cause.name !== taskName) return undefined
  const work = cause === undefined ? contextErrand() : contextOwner()
  return work?.nextKey === undefined ? undefined : (work as RepeatedWork & { nextKey: NextKey })
}

/** Call once for each message, in the order of the sends. */
export function keyedSend(
  host: Host,
  { path, name }: { readonly path: string; readonly name: string },
  cause: Envelope | undefined,
  given: Pick<AskOptions, 'metadata' | 'idempotencyKey' | 'retryKey'> = {},
): KeyedSend | undefined {
  const work = repeatedWork(cause)
  if (work === undefined) return undefined
  const type = host.services?.findEntityType(path)
  const mayChange = type?.isDurable === true && type.on.handlers.get(name)?.isReadOnly !== true
  let key: KeyHeader = {}
  if ((given.idempotencyKey ?? given.retryKey) === undefined) {
    const retryKey = work.nextKey(path, name)
    const caller = given.metadata?.['caller'] ?? inheritedMetadata(cause)?.['caller']
    const keyUsed = mayChange && type.isAtomic ? work.keyUsed : undefined
    keyUsed?.(path, { key: retryKey, name, caller: caller ?? '' })
    key = {
      retryKey,
      ...(keyUsed !== undefined && { keepsRetryKey: true }),
      ...(caller === undefined && work.keyCaller !== undefined && { keyCaller: work.keyCaller }),
    }
  }
  const { keyedCall } = work
  const change = { paths: [path], name }
  return {
    key,
    claim: keyedCall?.before(mayChange ? change : undefined),
    request: (send) => keyedCall?.make?.(change, send) ?? send(),
    acted: mayChange ? work.acted : undefined,
  }
}
