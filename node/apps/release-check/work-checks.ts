// Checks that a release can finish stored work: timers, reliable messages and open runs.
import { copyData } from '../../../runtime/base/copy-data.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { validatePayload } from '../../../runtime/messaging/validation.ts'
import { replayFault } from '../../features/workflows/replay/check-replay.ts'
import { thrownProblem } from './state-checks.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Message } from '../../../runtime/protocol/call-message.ts'
import type { History } from '../../features/workflows/history/history.ts'
import type { WorkflowBody } from '../../features/workflows/replay/replayer.ts'
import type { Problem } from './findings.ts'

export async function pendingProblem(
  definition: ActorDefinition,
  actor: string,
  { name, payload }: Message,
  unit: 'timers' | 'messages',
): Promise<Problem | undefined> {
  if (name.startsWith('$')) return undefined
  if (!definition.understands(name))
    return {
      level: 'failure',
      unit,
      claim: `wait for the handler "${escapeText(name, 64)}", which this release lacks`,
    }
  const schema = definition.on.handlers.get(name)?.schema
  try {
    if (schema !== undefined) await validatePayload(schema, { actor, definition, message: name, payload })
    return undefined
  } catch (error) {
    // A timer's payload is not validated when it fires, and may be what the schema has made of its input.
    return {
      ...thrownProblem(
        `have a payload that "${name}" does not accept`,
        error,
        unit === 'timers' ? 'warning' : 'failure',
      ),
      unit,
    }
  }
}

export async function runProblem(
  body: WorkflowBody,
  path: string,
  history: History,
  clock: Clock,
): Promise<Problem | undefined> {
  const fault = await replayFault(body, { path, history, copy: copyData }, clock)
  if (fault === undefined) return undefined
  if (fault.code === 'workflow-broken')
    return { ...thrownProblem('fail in their function', fault), unit: 'open runs' }
  const place = fault.details?.['place']
  if (fault.details?.['isChangedAsk'] === true)
    return {
      level: 'failure',
      unit: 'open runs',
      claim: `would pause, because ${typeof place === 'string' ? place : 'an ask'} now has another payload (keep it with flow.patched, or run "workflow resume --accept" afterwards)`,
    }
  return {
    level: 'failure',
    unit: 'open runs',
    claim: `diverge at ${typeof place === 'string' ? place : 'their start'}`,
  }
}
