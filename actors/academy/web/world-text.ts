// Translates the rows of the world's terminal. What players say stays as they wrote it.
import { starterEntities } from '../world/starter.ts'

interface Translator {
  readonly text: (english: string) => string
  readonly message: (english: string) => string
}

/** The descriptions of the built-in world, and what its characters say. */
export const worldTexts: ReadonlySet<string> = new Set(
  starterEntities.flatMap(({ spec }) =>
    [spec.description, spec.greeting ?? [], Object.values(spec.topics ?? {})].flat(),
  ),
)

const worldNames: ReadonlySet<string> = new Set(
  starterEntities.flatMap(({ type, spec: { name } }) =>
    type === 'location' || type === 'item' ? [name, name.toLowerCase()] : [],
  ),
)

/** Programs and commands use the English name of a built-in place or item, so it stays beside its translation. */
export function withTranslation(name: string, text: Translator['text']): string {
  return worldNames.has(name) && text(name) !== name ? `${name} (${text(name)})` : name
}

export function translateRow(row: string, { text, message }: Translator): string {
  if (worldTexts.has(row)) return text(row)
  const [, speaker, words = ''] =
    /^((?:You say|You tell \S+|[^:]+ says|[^:]+ tells you):) (.*)$/.exec(row) ?? []
  if (speaker !== undefined) return `${message(speaker)} ${worldTexts.has(words) ? text(words) : words}`
  const [, checkbox, lesson = ''] = /^(\[[ x]\]) (.*)$/.exec(row) ?? []
  if (checkbox !== undefined) return `${checkbox} ${text(lesson)}`
  return row
    .split(/( {2,})/)
    .map(message)
    .join('')
}
