// Applies a definition's `internal` list and `accepts` schemas to a message from outside.
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'
import { isThenable } from '../base/thenable.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ActorDefinition } from '../definitions/definition.ts'

export interface ExternalMessage {
  /** The actor's path, for the fault. */
  readonly actor: string
  readonly definition: ActorDefinition
  readonly message: string
  readonly payload: unknown
}

/** Maximum schema issues reported per payload. */
const issuesMax = 20

type Valid = StandardSchemaV1.SuccessResult<unknown>

/** For a message from an operator, a client or an untrusted node. @throws {Fault} `message-forbidden` */
export function checkNotInternal(actor: string, definition: ActorDefinition, message: string): void {
  if (!definition.isInternal(message)) return
  throw new Fault(
    'message-forbidden',
    `Cannot send "${message}" to "${actor}": only code on a trusted node may send this message`,
    { hint: "Use the app's commands on a trusted node instead of sending messages to its actors." },
  )
}

/** Returns the schema's output, synchronously if the schema does. @throws {Fault} `payload-refused` */
export function validatePayload(schema: StandardSchemaV1, outside: ExternalMessage): Valid | Promise<Valid> {
  const check = (result: StandardSchemaV1.Result<unknown>): Valid => {
    if (result.issues === undefined) return result
    throw refused(outside, result.issues)
  }
  const fail = (error: unknown): never => {
    throw Fault.wrap(
      error,
      'payload-refused',
      `Cannot send "${outside.message}" to "${outside.actor}": schema validation threw`,
    )
  }
  try {
    const result = schema['~standard'].validate(outside.payload)
    return isThenable(result) ? Promise.resolve(result).then(check, fail) : check(result)
  } catch (error) {
    return fail(error)
  }
}

function refused(outside: ExternalMessage, issues: readonly StandardSchemaV1.Issue[]): Fault {
  const told = issues
    .slice(0, issuesMax)
    .map((issue) => ({ path: pathOf(issue), message: escapeText(issue.message, 300) }))
  const list = told.map(({ path, message }) => `${path}: ${message}`).join('; ')
  const more = issues.length > told.length ? `; and ${issues.length - told.length} more` : ''
  return new Fault(
    'payload-refused',
    `Cannot send "${outside.message}" to "${outside.actor}": invalid payload: ${list}${more}`,
    {
      hint: `See what "${outside.message}" accepts in the definition "${outside.definition.name}".`,
      details: { issues: told },
    },
  )
}

function pathOf(issue: StandardSchemaV1.Issue): string {
  const keys = (issue.path ?? []).map((step) => (typeof step === 'object' ? step.key : step))
  return `$${keys.map((key) => (typeof key === 'number' ? `[${key}]` : `.${escapeText(String(key), 60)}`)).join('')}`
}
