// Makes the messages that an app's command sends carry the command's caller and its request's trace.
import { contextErrand, withErrand } from '../../runtime/cell/context.ts'
import { derivedKeys } from '../../runtime/durable/keys/derived-keys.ts'
import { keepKeysMsDefault } from '../../runtime/durable/keys/key-lookup.ts'
import { system } from '../commands/framework/access.ts'
import { withScope } from '../../runtime/cell/tenants/scope.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Errand, RepeatedWork } from '../../runtime/cell/context.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { CallClaims } from './call-claims.ts'
import type { Scope } from '../../runtime/cell/tenants/scope.ts'

interface RunOptions {
  readonly isStream: boolean
  readonly claims: CallClaims | undefined
  readonly clock: Clock
}

/** V8 would allocate the getters of an object literal in the old generation, and they would keep the whole request alive. */
class CommandErrand implements Errand {
  metadata: Errand['metadata'] = undefined
  keyCaller: string | undefined = undefined
  readonly idempotencyKey: string | undefined
  readonly #clock: Clock
  readonly #keysEndMs: number
  #work: RepeatedWork | undefined

  constructor(idempotencyKey: string | undefined, work: RepeatedWork | undefined, clock: Clock) {
    this.idempotencyKey = idempotencyKey
    this.#work = work
    this.#clock = clock
    this.#keysEndMs = work === undefined ? 0 : clock.now() + keepKeysMsDefault
  }

  get nextKey(): RepeatedWork['nextKey'] {
    return this.#unexpiredWork()?.nextKey
  }

  get keyedCall(): RepeatedWork['keyedCall'] {
    return this.#unexpiredWork()?.keyedCall
  }

  /** Work that the command has not awaited is repeated too. A connection that it has opened stops paying for keys once they expire. */
  #unexpiredWork(): RepeatedWork | undefined {
    return (this.#work &&= this.#clock.now() < this.#keysEndMs ? this.#work : undefined)
  }
}

export async function runAsCaller(
  {
    caller,
    idempotencyKey,
    scope,
  }: {
    readonly caller: Caller
    readonly idempotencyKey?: string | undefined
    readonly scope?: Scope | undefined
  },
  { isStream, claims, clock }: RunOptions,
  run: () => unknown,
): Promise<unknown> {
  const outer = contextErrand()
  const { traceparent, tracestate, baggage } = outer?.metadata ?? {}
  const trace =
    traceparent === undefined
      ? undefined
      : { traceparent, ...(tracestate && { tracestate }), ...(baggage && { baggage }) }
  // A command that another one calls is repeated with it.
  const work =
    idempotencyKey === undefined ? outer : { nextKey: derivedKeys(idempotencyKey), keyedCall: claims }
  const errand = new CommandErrand(idempotencyKey, work, clock)
  const isSystem = caller.id === system.id && caller.kind === 'system'
  errand.metadata = isSystem ? trace : { caller: caller.id, ...trace }
  errand.keyCaller = isSystem ? undefined : caller.id
  const within = <T>(part: () => T): T => withScope(scope, () => withErrand(errand, part))
  if (isStream) return readWithin(errand, within, (await within(run)) as AsyncIterable<unknown>)
  try {
    const result = await within(run)
    // A tell that was refused must not be reported as done.
    if (claims !== undefined) await claims.settled()
    return result
  } finally {
    errand.metadata = undefined
  }
}

/** A generator resumes in the context of whoever reads it. */
async function* readWithin(
  errand: Errand,
  within: <T>(work: () => T) => T,
  records: AsyncIterable<unknown>,
): AsyncGenerator {
  const iterator = records[Symbol.asyncIterator]()
  try {
    for (;;) {
      const next = await within(() => iterator.next())
      if (next.done === true) return
      yield next.value
    }
  } finally {
    await within(() => iterator.return?.())
    errand.metadata = undefined
  }
}
