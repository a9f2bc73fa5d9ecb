// A user's payload reaches an app only through a schema. This refuses the others, and finds the rules that would need one.
import { Fault } from '../../runtime/faults/fault.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import { bodyOfWorkflow } from '../features/workflows/workflow.ts'
import type { ActorDefinition, Handler } from '../../runtime/definitions/definition.ts'
import type { Message } from '../../runtime/protocol/call-message.ts'

/** The payloads of a run's messages that its own code checks, and that never reach the app's. */
const harmlessForRuns: Readonly<Record<string, (payload: unknown) => boolean>> = {
  signal: (signal) => (Object(signal) as { payload?: unknown }).payload === undefined,
  cancel: () => true,
  pause: () => true,
  ended: () => true,
}

/** The receiver applies the schema. A message that it does not take at all gets its refusal. @throws {Fault} `payload-refused` */
export function requireSchema(path: string, definition: ActorDefinition, { name, payload }: Message): void {
  if (payload === undefined || uncheckedHandlers(definition, name).length === 0) return
  if (bodyOfWorkflow(definition) !== undefined && harmlessForRuns[name]?.(payload) === true) return
  throw new Fault(
    'payload-refused',
    `Cannot send "${name}" to "${escapeText(path, 100)}" with a payload: the message has no schema`,
    { hint: `Send no payload, or give "${name}" a schema in "accepts" of "${definition.name}".` },
  )
}

/** Whether the app's code declares a payload for the message, which no user could supply. A default value declares none. */
export function lacksSchema(definition: ActorDefinition, message: string): boolean {
  const handlers = uncheckedHandlers(definition, message)
  const body = bodyOfWorkflow(definition)
  if (body === undefined) return handlers.some(({ declaresPayload }) => declaresPayload)
  return message === 'start' && handlers.length > 0 && body.length > 1
}

function uncheckedHandlers(definition: ActorDefinition, message: string): Handler[] {
  if (definition.isInternal(message)) return []
  const unchecked: Handler[] = []
  for (const { handlers } of definition.behaviours.values()) {
    const handler = handlers.get(message)
    if (handler !== undefined && handler.schema === undefined) unchecked.push(handler)
  }
  return unchecked
}
