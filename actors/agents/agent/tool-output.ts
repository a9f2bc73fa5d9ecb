// Turns what a tool returns into what the model reads.
import { inspect } from 'node:util'
import type { AgentFile, AgentMessageDetails } from './types.ts'

/** Characters of a tool's result that an agent sends to its model. */
const toolResultLengthMax = 8_000
/** Characters in the data URLs of one message to an agent, or of one tool result. */
export const agentFilesLengthMax = 1_000_000

/** What all three provider APIs read besides text. */
export const isMedia = (type: string): boolean => /^(image\/(png|jpeg|gif|webp)|application\/pdf)$/.test(type)
export const filesLength = (files: readonly AgentFile[] = []): number =>
  files.reduce((sum, { url }) => sum + url.length, 0)

export class ToolOutput {
  readonly text: string
  readonly files: readonly AgentFile[]
  readonly details: AgentMessageDetails

  static error(problem: string): ToolOutput {
    return new ToolOutput(`Error: ${problem}`, [], 'error')
  }

  /** A result that customers do not see. */
  static forStaff(result: unknown): ToolOutput {
    const output = new ToolOutput(result)
    Object.assign(output.details, { isPrivate: true })
    return output
  }

  constructor(
    result: unknown,
    files: readonly AgentFile[] = [],
    outcome: NonNullable<AgentMessageDetails['outcome']> = typeof result === 'string' ? 'text' : 'json',
  ) {
    const fits = filesLength(files) <= agentFilesLengthMax
    const text = (fits ? '' : '(The attachments are too large to show.)\n') + textOf(result)
    this.text = (
      text.length > toolResultLengthMax ? `${text.slice(0, toolResultLengthMax)}… (truncated)` : text
    ).toWellFormed()
    this.files = fits ? files : []
    this.details = { outcome, ...(text.length > toolResultLengthMax && { wholeResult: text.toWellFormed() }) }
  }

  /** The model gets this output, and pages get `result`. */
  inPlaceOf(result: ToolOutput): this {
    return Object.assign(this, { details: { ...result.details, result: result.text } })
  }
}

/** `JSON.stringify` alone writes maps, sets and errors as `{}`, and throws after a tool has had its effect. */
export function textOf(result: unknown): string {
  if (typeof result === 'string') return result
  try {
    const text: string | undefined = JSON.stringify(result ?? null, (_, value: unknown) => {
      if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value)))
        return String(value)
      if (value instanceof Error)
        return { ...Object.fromEntries(Object.entries(value)), error: value.message }
      return value instanceof Map || value instanceof Set ? [...(value as Iterable<unknown>)] : value
    })
    return text || inspect(result)
  } catch {
    return inspect(result, { depth: null, maxArrayLength: null, maxStringLength: null })
  }
}
