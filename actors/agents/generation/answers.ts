// Reads code, plans and votes from a model's text.
import { namePattern } from '../data/draft.ts'

export interface Plan {
  readonly name: string | undefined
  readonly language: 'javascript' | 'python' | undefined
  readonly redact: boolean
}

export interface AnswerFormat<T> {
  /** Asks for the answer that `schema` describes. */
  readonly instruction: string
  readonly schema: object
  read(answer: string): T | undefined
}

export function withoutReasoning(answer: string): string {
  const text = (answer.split('</think>').at(-1) ?? '').trim()
  // Reasoning that reaches the output limit has no closing tag and no answer after it.
  return text.startsWith('<think>') ? '' : text
}

/** The last fenced block that is not an example of output, or else the whole answer. */
export function codeOf(answer: string): string {
  const text = withoutReasoning(answer)
  const blocks = [...text.matchAll(/```(\w*)\s([\s\S]*?)(?:```|$)/g)]
  const block =
    blocks.findLast(([, tag = '']) => /^(sql|duckdb|js|javascript|py|python)$/i.test(tag)) ?? blocks[0]
  return (block?.[2] ?? text).trim()
}

export function objectOf(answer: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(answer.slice(answer.search(/\{\s*"/), answer.lastIndexOf('}') + 1)) as Record<
      string,
      unknown
    >
  } catch {
    return undefined
  }
}

/** Whether an answer that was cut off at the output limit still has a closed code block and no open one. */
export function hasCompleteCode(answer: string): boolean {
  const fences = answer.split('```').length - 1
  return fences > 0 && fences % 2 === 0
}

const objectSchema = (properties: object): object => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  additionalProperties: false,
})

export const planInstructions =
  'Reply with one JSON object: "name" (short, ASCII, no spaces), "steps" (a list of sentences), "code" ("none", "javascript" or "python"), "redact" (true if the user wants personal data masked).'

export const planFormat: AnswerFormat<Plan> = {
  instruction:
    'Give your decisions as one JSON object: "code" ("none", "javascript" or "python"), "redact" (true or false), "name".',
  schema: objectSchema({
    code: { type: 'string', enum: ['none', 'javascript', 'python'] },
    redact: { type: 'boolean' },
    name: { type: 'string' },
  }),
  read(answer) {
    const { name, code, redact } = objectOf(answer) ?? {}
    const language = String(code).toLowerCase()
    if ([name, code, redact].every((field) => field === undefined)) return undefined
    return {
      name: typeof name === 'string' && namePattern.test(name) ? name : undefined,
      language: language === 'javascript' || language === 'python' ? language : undefined,
      redact: redact === true || redact === 'true',
    }
  },
}

export const voteFormat: AnswerFormat<'yes' | 'no'> = {
  instruction: 'Does the latest draft answer the request? Reply with {"vote": "yes"} or {"vote": "no"}.',
  schema: objectSchema({ vote: { type: 'string', enum: ['yes', 'no'] } }),
  read(answer) {
    const { vote } = objectOf(answer) ?? {}
    const text = typeof vote === 'string' && /^[`{]/.test(answer) ? vote : answer
    const word = /\p{L}+/u.exec(text)?.[0].toLowerCase()
    if (word === 'yes' || word === 'да') return 'yes'
    return word === 'no' || word === 'нет' ? 'no' : undefined
  },
}

export const tablesFormat: AnswerFormat<unknown[]> = {
  instruction: 'Reply with one JSON object: "tables" (the names of the tables that the request needs).',
  schema: objectSchema({ tables: { type: 'array', items: { type: 'string' } } }),
  read: (answer) => [objectOf(answer)?.['tables'] ?? []].flat(),
}

export const queryFormat: AnswerFormat<{ sql: string; name: string | undefined }> = {
  instruction:
    'Reply with one JSON object: "sql" (a correct query for the request, on the tables above), "name" (short, ASCII, no spaces).',
  schema: objectSchema({ sql: { type: 'string' }, name: { type: 'string' } }),
  read(answer) {
    const { sql, name } = objectOf(answer) ?? {}
    if (typeof sql !== 'string') return undefined
    return { sql: codeOf(sql), name: typeof name === 'string' && namePattern.test(name) ? name : undefined }
  },
}

export const reviewFormat: AnswerFormat<{ vote: 'yes' | 'no'; reason: string }> = {
  instruction:
    'Does this answer the request? Reply with one JSON object: "vote" ("yes" or "no"), "reason" (one sentence).',
  schema: objectSchema({ vote: { type: 'string', enum: ['yes', 'no'] }, reason: { type: 'string' } }),
  read(answer) {
    const vote = voteFormat.read(answer)
    const { reason } = objectOf(answer) ?? {}
    return vote && { vote, reason: typeof reason === 'string' ? reason : answer }
  },
}

export function objectionsOf(review: string): string[] {
  const { vote, reason } = reviewFormat.read(review.slice(Math.max(0, review.search(/\{\s*"vote"/)))) ?? {}
  if (vote === 'yes') return []
  return [vote === 'no' ? `The reviewer objects: ${reason}` : "The reviewer's answer could not be read"]
}
