// Calls a handler through payload validation, interceptors and stream production.
import { hideIfNested } from '../faults/nested-faults.ts'
import { inTrace } from '../cell/diagnostics/active-trace.ts'
import { inContextOf } from '../cell/context.ts'
import { Fault } from '../faults/fault.ts'
import { mergeMetadata, noMetadata } from '../protocol/call-message.ts'
import { checkNotInternal, validatePayload } from '../messaging/validation.ts'
import { isThenable } from '../base/thenable.ts'
import { findCall } from './incoming-call.ts'
import { answerCheck } from './access-check.ts'
import type { Interceptor, Self } from '../definitions/actor.ts'
import type { Cell } from '../cell/cell.ts'
import type { Handler } from '../definitions/definition.ts'
import type { Envelope } from '../protocol/envelope.ts'

interface Invocation {
  readonly cell: Cell
  readonly self: Self
  readonly envelope: Envelope
  readonly handler: Handler
}

/** Stays synchronous if the schema, the interceptors and the handler are. */
export function invoke(invocation: Invocation): unknown {
  const { cell, envelope, handler, self } = invocation
  const run = (): unknown => validateAndRun(invocation)
  const check = handler.isReadOnly ? undefined : envelope.call?.accessCheck
  const result = inContextOf(
    envelope,
    check === undefined ? run : () => answerCheck(cell, envelope, check, run),
    self,
  )
  const call = envelope.call?.cancellable
  return call !== undefined && isThenable(result) ? translateAbort(result, call) : result
}

function validateAndRun(invocation: Invocation): unknown {
  const { cell, envelope, handler } = invocation
  const { name, payload } = envelope
  if (envelope.call?.isUntrusted === true) checkNotInternal(cell.path, cell.definition, name)
  if (envelope.call?.needsSeat === true)
    cell.extras.durable?.room?.requireSeat(envelope.call.metadata?.['caller'])
  const chain = [...(cell.host.interceptors ?? []), ...cell.definition.interceptors]
  if (handler.schema === undefined || envelope.call?.isExternal !== true)
    return intercept(invocation, payload, chain)
  const valid = validatePayload(handler.schema, {
    actor: cell.path,
    definition: cell.definition,
    message: name,
    payload,
  })
  if (valid instanceof Promise) return valid.then(({ value }) => intercept(invocation, value, chain))
  return intercept(invocation, valid.value, chain)
}

/** @param activeParent the `traceparent` that is active already. An interceptor may pass on another. */
function intercept(
  invocation: Invocation,
  payload: unknown,
  chain: readonly Interceptor[],
  activeParent?: string,
): unknown {
  const metadata = invocation.envelope.call?.metadata
  const parent = metadata?.['traceparent']
  if (parent !== activeParent) return inTrace(metadata, () => intercept(invocation, payload, chain, parent))
  const { self, envelope } = invocation
  const [interceptor, ...inner] = chain
  if (interceptor === undefined) return runHandler(invocation, payload)
  const { name, from, call } = envelope
  return interceptor(
    { self, name, payload, metadata: call?.metadata ?? noMetadata, sender: from?.path },
    (added) => {
      if (call !== undefined) call.metadata = mergeMetadata(call.metadata, added?.metadata)
      return intercept(invocation, payload, inner, parent)
    },
  )
}

function runHandler(invocation: Invocation, payload: unknown): unknown {
  const { cell, self, envelope, handler } = invocation
  const { run, isGenerator } = handler
  const isCreation = cell.definition.creates !== undefined && cell.atomic?.admit(envelope) === true
  if (envelope.call?.window !== undefined) return produce(invocation, run(self, payload))
  if (isGenerator) throw streamMisused(cell, envelope, 'its handler produces a stream')
  return isCreation ? withStartHooks(invocation, run(self, payload)) : run(self, payload)
}

/** The hooks were left out while the entity did not exist. They commit with its creation, so a crash cannot skip them. */
async function withStartHooks({ cell, self }: Invocation, result: unknown): Promise<unknown> {
  const reply: unknown = await result
  if (cell.atomic?.isMissing === true) return reply
  const open = cell.atomic?.open ?? { isInStartHook: false }
  open.isInStartHook = true
  try {
    await cell.definition.spec.recovered?.(self, { seq: cell.extras.durable?.seq ?? 0 })
    await cell.definition.spec.started?.(self)
  } catch (error) {
    hideIfNested(error)
    throw error
  } finally {
    open.isInStartHook = false
  }
  return reply
}

async function produce({ cell, envelope }: Invocation, result: unknown): Promise<void> {
  const source: unknown = await result
  if (Symbol.asyncIterator in Object(source)) {
    if (cell.atomic?.isOpenFor(envelope) === true)
      throw streamMisused(cell, envelope, 'the streams of an entity must be readOnly')
    await findCall(cell, envelope.call?.id)
      ?.produce(source as AsyncIterable<unknown>)
      .catch((error: unknown) => {
        hideIfNested(error)
        throw error
      })
    return
  }
  const isPassedOn = cell.isStashing || cell.extrasIfAny?.work?.isDeferred(envelope) === true
  if (!isPassedOn) throw streamMisused(cell, envelope, 'its handler did not return an async iterable')
}

/** Libraries report an abort with errors of their own, which must not restart the actor. */
async function translateAbort(
  result: PromiseLike<unknown>,
  call: { readonly reason: Fault | undefined },
): Promise<unknown> {
  try {
    return await result
  } catch (error) {
    if (call.reason === undefined || !(error instanceof Error)) throw error
    const isAbort = error.cause === call.reason || /abort|cancel/i.test(error.name + error.constructor.name)
    throw isAbort ? call.reason : error
  }
}

function streamMisused(cell: Cell, { name }: Envelope, why: string): Fault {
  return new Fault('stream-misused', `Cannot handle "${name}" in "${cell.path}": ${why}`, {
    hint: 'Use ref.stream for async generator handlers, and ask or tell for all others.',
  })
}
