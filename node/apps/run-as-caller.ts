// Makes the messages that an app's command sends carry the command's caller and its request's trace.
import { contextErrand, withErrand } from '../../runtime/cell/context.ts'
import { derivedKeys } from '../../runtime/durable/keys/derived-keys.ts'
import { system } from '../commands/framework/access.ts'
import { withScope } from '../../runtime/cell/tenants/scope.ts'
import type { Errand } from '../../runtime/cell/context.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { CallClaims } from './call-claims.ts'
import type { Scope } from '../../runtime/cell/tenants/scope.ts'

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
  { isStream, claims }: { readonly isStream: boolean; readonly claims?: CallClaims | undefined },
  run: () => unknown,
): Promise<unknown> {
  const { traceparent, tracestate, baggage } = contextErrand()?.metadata ?? {}
  const trace =
    traceparent === undefined
      ? undefined
      : { traceparent, ...(tracestate && { tracestate }), ...(baggage && { baggage }) }
  const errand: Errand = {
    metadata: caller.id === system.id && caller.kind === 'system' ? trace : { caller: caller.id, ...trace },
    idempotencyKey,
    // A command that another one calls is repeated with it.
    nextKey: idempotencyKey === undefined ? contextErrand()?.nextKey : derivedKeys(idempotencyKey),
    keyedCall: idempotencyKey === undefined ? contextErrand()?.keyedCall : claims,
  }
  const within = <T>(work: () => T): T => withScope(scope, () => withErrand(errand, work))
  if (isStream) return readWithin(errand, within, (await within(run)) as AsyncIterable<unknown>)
  try {
    const result = await within(run)
    // A tell that was refused must not be reported as done.
    if (claims !== undefined) await claims.settled()
    return result
  } finally {
    errand.metadata = errand.nextKey = errand.keyedCall = undefined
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
    errand.metadata = errand.nextKey = errand.keyedCall = undefined
  }
}
