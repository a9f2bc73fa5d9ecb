// Validates an external payload against the schema declared for its message.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { suggestName } from '../../../../runtime/faults/suggest-name.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { checkNotInternal, validatePayload } from '../../../../runtime/messaging/validation.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ExternalMessage } from '../../../../runtime/messaging/validation.ts'

/**
 * Checks a message that comes from outside of all actors.
 * @returns the payload as the schema gives it back, which may have completed or converted it
 * @throws {Fault} `message-unknown` the definition has no such message
 * @throws {Fault} `message-forbidden` the message is internal
 * @throws {Fault} `payload-refused` the schema lists issues, or threw
 * @throws {Fault} `command-cancelled` the signal was aborted before the schema had answered
 */
export async function validateMessage(outside: ExternalMessage, signal: AbortSignal): Promise<unknown> {
  const { definition, message, payload } = outside
  if (!definition.understands(message)) throw messageUnknown(outside)
  checkNotInternal(outside.actor, definition, message)
  const accepts = definition.spec.accepts as
    | Readonly<Record<string, StandardSchemaV1 | undefined>>
    | undefined
  const schema = accepts !== undefined && Object.hasOwn(accepts, message) ? accepts[message] : undefined
  if (schema === undefined) return payload
  return (await unlessAborted(signal, Promise.resolve(validatePayload(schema, outside)))).value
}

/**
 * Checks an operator's message, and returns what to send. As with a client's message, the receiver parses the original
 * payload, or the actor to which the receiver forwards it. @throws {Fault} those of `validateMessage`
 */
export async function operatorPayload(
  outside: ExternalMessage,
  signal: AbortSignal,
): Promise<{ readonly value: unknown; readonly marks: { readonly isExternal: true } }> {
  await validateMessage(outside, signal)
  return { value: outside.payload, marks: { isExternal: true } }
}

function messageUnknown({ actor, definition, message }: ExternalMessage): Fault {
  const messages = definition.messages()
  const near = suggestName(message, messages)
  const all =
    messages.length === 0 ? 'It defines no messages.' : `Valid messages: ${messages.slice(0, 50).join(', ')}.`
  const shown = escapeText(message, 60)
  return new Fault(
    'message-unknown',
    `Cannot send "${shown}" to "${actor}": "${definition.name}" has no such message`,
    {
      hint: near === undefined ? all : `Did you mean "${near}"? ${all}`,
    },
  )
}
