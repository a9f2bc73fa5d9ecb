// Presents commands as MCP tools, and their outcomes as tool results.
import { isReadOnly } from '../../commands/framework/signature.ts'
import { schemaOf } from '../http/openapi/document.ts'
import { convertSchema, hoist } from '../http/openapi/parts.ts'
import { toJson } from '../../platform/json/to-json.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { AppCommand } from '../../apps/app-command.ts'

/** A tool has one result, so a stream cannot be one. */
export function isTool({ answers, isHidden }: AppCommand): boolean {
  return answers === 'once' && isHidden !== true
}

/** An underscore is doubled, so that two commands never get the same name. */
export function toolName({ name }: AppCommand): string {
  return name.replaceAll('_', '__').replaceAll(' ', '_')
}

export function toolOf(command: AppCommand): object {
  const parameters = Object.entries(command.parameters)
  const $defs: Record<string, object> = {}
  const describe = (schema: AppCommand['inputSchema'], name: string): object =>
    hoist(convertSchema(schema, 'input'), name, $defs, '#/$defs')
  // A read has one schema for all of its parameters.
  const whole = describe(command.inputSchema, 'input')
  const { properties: fields } = ($defs['input'] ?? whole) as { properties?: Record<string, object> }
  // The number keeps two parameters' definitions apart, whatever their names are.
  const properties = parameters.map(([name, parameter], number): [string, object] => [
    name,
    schemaOf(parameter, (schema) => fields?.[name] ?? describe(schema, `${number}.${name}`)),
  ])
  return {
    name: toolName(command),
    title: command.name,
    description: `${command.summary} ${command.details ?? ''}`.trim(),
    inputSchema: {
      type: 'object',
      properties: Object.fromEntries(properties),
      required: parameters.filter(([, { isRequired }]) => isRequired).map(([name]) => name),
      additionalProperties: false,
      ...(Object.keys($defs).length > 0 && { $defs }),
    },
    // Clients skip the user's confirmation for a read-only tool.
    annotations: { readOnlyHint: isReadOnly(command) },
  }
}

/** The same JSON as over HTTP. */
export function toolResult(command: AppCommand, result: unknown): object {
  const text = toJson(result)
  return {
    content: [{ type: 'text', text }],
    ...(text.startsWith('{') && { structuredContent: JSON.parse(text) as object }),
    isError: (command.exitCode?.(result) ?? 0) !== 0,
  }
}

/** A result instead of a protocol error, so that the model can read the hint and correct its call. */
export function toolFailure(error: Fault): object {
  return { content: [{ type: 'text', text: toJson({ error }) }], isError: true }
}
