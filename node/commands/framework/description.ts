// The serializable forms of a command's declaration and of its rendered result.
import type { Command } from './define.ts'
import type { AnySignature } from './signature.ts'
import type { AnyParameter } from './parameters.ts'

export interface CommandDescription extends AnySignature {
  readonly answers: 'once' | 'stream'
  readonly isBuiltIn: boolean
}

export interface CommandOutput {
  readonly data: unknown
  /** Undefined if the command has no `render`. */
  readonly text?: string | undefined
  readonly exitCode: number
}

export function describeCommand(command: Command, isBuiltIn: boolean): CommandDescription {
  const { name, summary, details, examples, risk, role, answers, http, isHidden = false } = command
  const parameters: Record<string, AnyParameter> = {}
  for (const [key, { schema: _schema, ...parameter }] of Object.entries(command.parameters))
    parameters[key] = parameter
  const optional = { ...(details !== undefined && { details }), ...(http && { http }) }
  return { name, summary, examples, risk, role, answers, parameters, isHidden, isBuiltIn, ...optional }
}

export function renderOutput(command: Command, data: unknown): CommandOutput {
  return { data, text: command.render?.(data), exitCode: command.exitCode?.(data) ?? 0 }
}
