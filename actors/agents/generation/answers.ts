// Reads code, plans and votes from a model's text.
import { namePattern } from '../data/draft.ts'

export interface Plan {
  readonly name: string | undefined
  readonly language: 'javascript' | 'python' | undefined
  readonly redact: boolean
}

export function withoutReasoning(answer: string): string {
  return (answer.split('</think>').at(-1) ?? '').trim()
}

/** The last fenced block that is not an example of output, or else the whole answer. */
export function codeOf(answer: string): string {
  const text = withoutReasoning(answer)
  const blocks = [...text.matchAll(/```(\w*)\s([\s\S]*?)(?:```|$)/g)]
  const block =
    blocks.findLast(([, tag = '']) => /^(sql|duckdb|js|javascript|py|python)$/i.test(tag)) ?? blocks[0]
  return (block?.[2] ?? text).trim()
}

function objectOf(answer: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(answer.slice(answer.indexOf('{'), answer.lastIndexOf('}') + 1)) as Record<
      string,
      unknown
    >
  } catch {
    return undefined
  }
}

export function planOf(answer: string): Plan | undefined {
  const plan = objectOf(answer)
  if (plan === undefined) return undefined
  const { name, code, redact } = plan
  return {
    name: typeof name === 'string' && namePattern.test(name) ? name : undefined,
    language: code === 'javascript' || code === 'python' ? code : undefined,
    redact: redact === true,
  }
}

/** An unclear answer is an abstention, which does not count towards two thirds. */
export function choiceOf(answer: string): 'yes' | 'no' | 'abstain' {
  const word = /\p{L}+/u.exec(answer)?.[0].toLowerCase()
  if (word === 'yes' || word === 'да') return 'yes'
  return word === 'no' || word === 'нет' ? 'no' : 'abstain'
}
