// Checks a call of `transact`, and runs its attempts.
import {
  captureAppStores,
  contextErrand,
  contextMessage,
  contextOwner,
  inheritedMetadata,
  outOfContext,
} from '../../cell/context.ts'
import { Operation } from '../../cell/diagnostics/operations.ts'
import { Fault } from '../../faults/fault.ts'
import { mergeMetadata, taskName } from '../../protocol/call-message.ts'
import { randomId } from '../../messaging/outgoing-call.ts'
import { repeatedWork } from '../../messaging/keyed-send.ts'
import { isRef, keepsKeys, reportingEffect } from '../../messaging/ref.ts'
import { retryKeySuffix, retryOn } from '../../messaging/retry.ts'
import { gateOf } from '../../messaging/gate-of.ts'
import { isKey, keyCharactersMax } from '../../protocol/system-messages.ts'
import { observation } from '../../cell/observer.ts'
import { Coordinator, meteredAs } from './coordinator.ts'
import { participantsMax, stepName, transactionInvalid } from '../../protocol/transaction-messages.ts'
import { payloadDigest } from '../keys/digest.ts'
import { withScope } from '../../cell/tenants/scope.ts'
import type { Host } from '../../cell/cell.ts'
import type { LocalRef } from '../../messaging/ref.ts'
import type { Body } from './coordinator.ts'
import type { Transact, TransactOptions } from '../../definitions/actor.ts'

export function transactOn(host: Host): Transact {
  return (entities, body, options = {}) => {
    const result = transact(host, entities, body as Body, options)
    return (host.tenancy?.noticingCreation(result) ?? result) as never
  }
}

async function transact(
  host: Host,
  entities: unknown,
  body: Body,
  options: TransactOptions,
): Promise<unknown> {
  const cause = host.current ?? contextMessage()
  if (cause === undefined ? host.hooks > 0 : cause.name !== taskName)
    throw transactionInvalid(
      'a handler holds its actor, which could deadlock',
      'Call it in self.task, a command or a workflow.',
    )
  const metadata = mergeMetadata(inheritedMetadata(cause), options.metadata)
  const refs = checked(entities, body, options)
  for (const { path } of refs) host.tenancy?.check('run a transaction on', path)
  const { retry, idempotencyKey } = options
  const paths = refs.map(({ path }) => path).toSorted()
  const decider = paths[0] ?? ''
  const { nextKey, keyUsed, keyedCall, acted } = repeatedWork(cause) ?? {}
  const derived = idempotencyKey === undefined ? nextKey?.(decider, stepName) : undefined
  const key =
    idempotencyKey ??
    derived ??
    (retry && randomId(host.random) + randomId(host.random) + retryKeySuffix(retry))
  const caller = options.metadata?.['caller'] ?? ''
  if (derived !== undefined) keyUsed?.(decider, { key: derived, name: stepName, caller })
  const once = key
    ? {
        key,
        name: stepName,
        payload: refs.map(({ path }) => path),
        caller,
        isKept: derived !== undefined && keyUsed !== undefined,
        isLasting: idempotencyKey !== undefined && keepsKeys(cause),
        isAutomatic: idempotencyKey === undefined,
        round: contextOwner()?.round ?? 0,
      }
    : undefined
  const holder = `${cause?.to.path ?? metadata?.['caller'] ?? 'a program'} on ${host.name}`
  const input = options.input === undefined ? undefined : payloadDigest(options.input)
  const releaseKey = claimCommandKey(idempotencyKey, refs)
  const observed = observation.observer?.transaction(body) ?? body
  const asCaller = withScope(host.tenancy?.scope, captureAppStores)
  const attempt = (): Promise<unknown> =>
    outOfContext(() => new Coordinator(host, refs, { holder, metadata, once, input }).run(observed, asCaller))
  if (cause !== undefined) await gateOf(cause)?.forRequest('run a transaction').opened()
  const change = { paths, name: stepName }
  const claim = keyedCall?.before(change)
  if (claim !== undefined) await claim
  const operation = new Operation(host.operations, meteredAs, 'commit', host.clock.now())
  try {
    const run = (): Promise<unknown> =>
      retry ? retryOn(host.clock, attempt, retry === true ? {} : retry) : attempt()
    const running = keyedCall?.make?.(change, run) ?? run()
    const result = await (acted === undefined ? running : reportingEffect(running, acted))
    operation.end()
    return result
  } catch (error) {
    releaseKey?.()
    operation.end(Fault.wrap(error, 'handler-failed', 'Cannot run a transaction'))
    throw error
  }
}

/**
 * A second transaction of one command with that command's key would be taken for a retry of the first, and skipped.
 * @returns a function to call if the transaction fails, so that the command may repeat it
 */
function claimCommandKey(key: string | undefined, refs: readonly LocalRef[]): (() => void) | undefined {
  const errand = contextErrand()
  if (key === undefined || errand?.idempotencyKey !== key) return undefined
  const used = (errand.keyedEntities ??= new Set<string>())
  const repeated = refs.find(({ path }) => used.has(path))
  if (repeated !== undefined)
    throw transactionInvalid(
      `this command has already used its idempotencyKey for a transaction on "${repeated.path}"`,
      'Make it one transaction, or give each its own key by appending a name to that of the command.',
    )
  for (const { path } of refs) used.add(path)
  return () => refs.forEach(({ path }) => used.delete(path))
}

function checked(entities: unknown, body: unknown, options: TransactOptions): LocalRef[] {
  const usage =
    'Call transact([node.entity(…), …], async (first, …) => …, { idempotencyKey, input, retry, metadata }).'
  if (!Array.isArray(entities) || !entities.every(isRef) || typeof body !== 'function')
    throw transactionInvalid('it needs a list of refs and a function', usage)
  const unknown = Object.keys(options).find((name) => !/^(idempotencyKey|input|retry|metadata)$/.test(name))
  if (unknown !== undefined) throw transactionInvalid(`there is no option "${unknown}"`, usage)
  if (!isKey(options.idempotencyKey ?? 'none'))
    throw transactionInvalid(
      `its idempotencyKey is not 1 to ${keyCharactersMax} printable ASCII characters`,
      usage,
    )
  const { size } = new Set(entities.map(({ path }) => path))
  if (size >= 1 && size <= participantsMax) return [...entities]
  throw transactionInvalid(
    `it has ${size} entities, and may have 1 to ${participantsMax}`,
    size === 0 ? usage : 'Use a workflow for more.',
  )
}
