// Runs a transaction on behalf of a step: exactly once, and for as long as the cluster is unavailable.
import { isBug } from '../../../../runtime/faults/app-faults.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { workflowInvalid } from '../faults.ts'
import { persistently } from './step-ask.ts'
import { rulesOf } from '../history/rules.ts'
import type { WorkflowSelf } from '../history/history.ts'
import type { StepRequest } from './step-request.ts'
import type { StepContext } from '../types.ts'

type Entities = Parameters<StepContext['transact']>[0]

/** Implements `transact` for one attempt. */
export function stepTransact(
  self: WorkflowSelf,
  stepKey: string,
  stopped: AbortSignal,
  tookEffect: () => void,
): StepContext['transact'] {
  const counts = new Map<string | undefined, number>()
  return async (entities, body) => {
    stopped.throwIfAborted()
    const { node, log } = self
    const refs = entities.map(([entity, key]) => self.entity(entity as never, key))
    // The first entity stores the key, so transactions on others may come in another order in the next attempt.
    const decider = rulesOf(self.state).countsTransactionsByEntity
      ? refs.map(({ path }) => path).toSorted()[0]
      : undefined
    counts.set(decider, (counts.get(decider) ?? 0) + 1)
    const idempotencyKey = digestOf(`${stepKey} ${counts.get(decider)}`)
    const result = await persistently({ ref: refs[0] ?? self.ref, log, stopped }, () =>
      node.transact(
        refs,
        (...all) =>
          Promise.try(body as (...given: unknown[]) => unknown, ...all).catch((error: unknown) =>
            refuse(error),
          ),
        { idempotencyKey },
      ),
    )
    tookEffect()
    return result as never
  }
}

/** Whatever the body throws, the outcome is known. A bug still pauses the run. */
function refuse(error: unknown): never {
  if (Fault.is(error) || isBug(error)) throw error
  throw new Fault('step-failed', `The transaction changed nothing: ${String(error)}`, {
    hint: 'Throw a Fault to give a refusal its own code.',
  })
}

/** Implements `flow.transact`. A refusal is final unless the options have a `retry`. */
export function transactStep(
  name: string,
  entities: Entities,
  body: unknown,
  options?: object,
): Omit<StepRequest, 'key'> {
  const given = Array.isArray(entities) ? [...(entities as Entities)] : []
  if (given.length === 0 || given.some((pair) => !Array.isArray(pair)))
    throw workflowInvalid('flow.transact takes a name, a list of [definition, key] pairs and a function')
  const pairs = given.map(([entity, key]) => [entity, key] as const)
  return {
    kind: 'step',
    name,
    target: pairs.map(([entity, key]) => entityPath(entity, key)).join(', '),
    run: ({ transact }) => transact(pairs, body as never),
    options: { retry: { attemptsMax: 1 }, ...options },
  }
}
