// Asks an entity on behalf of a step: exactly once, and for as long as the cluster is unavailable.
import { compiled } from '../../../../runtime/definitions/definition.ts'
import { digestOf, payloadDigest } from '../../../../runtime/durable/keys/digest.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { isOutage } from '../../../../runtime/protocol/outage.ts'
import { AppClock } from '../../../platform/app-clock.ts'
import { flushReleases, sendRelease } from './key-releases.ts'
import { rulesOf } from '../history/rules.ts'
import type { Log, Ref } from '../../../../runtime/definitions/actor.ts'
import type { StepRequest } from './step-request.ts'
import type { StepRecord, WorkflowSelf } from '../history/history.ts'
import type { StepContext, StepOptions } from '../types.ts'
import type { UnchangedReply } from '../../../../runtime/protocol/system-messages.ts'

const delaysMs = { first: 100, longest: 5_000, warning: 30_000 }
/** Enough to tell apart the payloads of one run. */
const digestCharacters = 8

type Ask = (entity: unknown, key: string, message: string, payload?: unknown) => Promise<unknown>
export type AskStepOptions = Omit<StepOptions, 'compensate'> & {
  readonly compensate?: string | StepOptions['compensate']
}

/** Told of each ask for which its receiver has stored a key. */
interface StoredKeys {
  tookEffect(releaseKey: () => void, hasChanged: boolean): void
  /** The key has only a refusal. If the receiver does not exist, that may be all that it stores. */
  wasRefused(releaseKey: () => void): void
}

/** Repeats an idempotent request until it is answered. Rejects with the reason of `stopped` once that aborts. */
export async function persistently<T>(
  { ref, log, stopped }: { readonly ref: Ref; readonly log: Log; readonly stopped: AbortSignal },
  request: () => Promise<T>,
): Promise<T> {
  const clock = new AppClock(localRef(ref).host.clock)
  let warningMs = clock.now() + delaysMs.warning
  for (let delayMs = delaysMs.first; ; delayMs = Math.min(2 * delayMs, delaysMs.longest)) {
    try {
      return await request()
    } catch (error) {
      if (!isOutage(error)) throw error
      if (clock.now() >= warningMs) {
        log.warn(`A step is waiting for "${ref.path}": ${error.message}`, { code: error.code })
        warningMs = Infinity
      }
    }
    await clock.sleep(delayMs, stopped)
  }
}

/** Implements `ask` for one attempt. Cancelling the run does not stop it, since the run has to know the outcome. */
export function stepAsk(
  self: WorkflowSelf,
  stepKey: string,
  stopped: AbortSignal,
  keys: StoredKeys,
): StepContext['ask'] {
  const counts = new Map<string, number>()
  const ask: Ask = async (entity, key, message, payload) => {
    stopped.throwIfAborted()
    const { isDurable, readOnly, creates } = compiled(entity)
    const ref = self.entity(entity as never, key) as Ref
    const call = `${ref.path} ${message}`
    counts.set(call, (counts.get(call) ?? 0) + 1)
    const writes = isDurable && !readOnly.has(message)
    const idempotencyKey = writes ? digestOf(`${stepKey} ${counts.get(call)}`) : undefined
    const release = (options?: { ifMissing: true } | { ifRefused: true }): void =>
      sendRelease(ref, { key: idempotencyKey, name: message, payload: options })
    const reportsNoChange = writes && rulesOf(self.state).pausesBehindEffects
    if (writes) flushReleases(ref)
    try {
      const reply = await persistently({ ref, log: self.log, stopped }, () =>
        ref.ask(message, payload, { idempotencyKey, reportsNoChange }),
      )
      const { $unchanged: unchanged } = Object(reportsNoChange ? reply : {}) as Partial<UnchangedReply>
      if (writes) keys.tookEffect(release, unchanged === undefined)
      return unchanged === undefined ? reply : unchanged[0]
    } catch (error) {
      if (
        writes &&
        creates !== undefined &&
        Fault.is(error) &&
        (error.code === 'entity-unknown' || creates.has(message))
      )
        keys.wasRefused(() => release({ ifMissing: true }))
      if (writes) keys.wasRefused(() => release({ ifRefused: true }))
      throw error
    }
  }
  return ask as StepContext['ask']
}

/** Implements `flow.ask`. A refusal is final unless the options have a `retry`. */
export function askStep(
  [entity, key, message, payload]: Parameters<Ask>,
  { compensate, ...options }: AskStepOptions = {},
): Omit<StepRequest, 'key'> {
  const definition = compiled(entity)
  const send = (name: string, { ask }: StepContext, { sent = { payload } }: StepRecord): Promise<unknown> =>
    (ask as Ask)(entity, key, name, sent.payload)
  return {
    kind: 'step',
    isAsk: true,
    name: `${definition.name}.${message}`,
    target: entityPath(definition, key),
    ...(payload !== undefined && { digest: payloadDigest(payload).slice(0, digestCharacters) }),
    run: (context, { step }) => send(message, context, step),
    ...(typeof compensate === 'string' && {
      sent: { payload },
      undo: (context: StepContext, step: StepRecord) => send(compensate, context, step),
    }),
    options: {
      retry: { attemptsMax: 1 },
      needsCompensation: !definition.readOnly.has(message),
      ...options,
      ...(typeof compensate === 'function' && { compensate }),
    },
  }
}
