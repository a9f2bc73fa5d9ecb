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

/** Rows of the terminal in which every word of the groups is a place or an item. An avatar may have an item's name. */
const rowsWithNames = [
  /^(?:Items|Has|You carry|You take|You drop|\S+ gives you): (.*)$/d,
  /^(?:You go to|You trade|\S+ belongs to \S+ and carries:|\S+ \(\S+\) in|\S+ does not want) (.*)$/d,
  /^You (?:give|deliver) (\S+) to /d,
  /^(?:You offer \S+ your|\S+ offers) (\S+) for (?:your )?([^\s.]+)/d,
  /^\d+ points: (\S+)(?: from (\S+))? for \S+ in (\S+)$/d,
  /^(?:\S+: )?([A-Z]\w+)$/d,
]

function withTranslatedNames(row: string, text: Translator['text']): string {
  const groups =
    rowsWithNames
      .map((pattern) => pattern.exec(row))
      .find(Boolean)
      ?.indices?.slice(1) ?? []
  return row.replaceAll(/[^\s.,]+/g, (word: string, at: number) =>
    groups.some((group) => group !== undefined && group[0] <= at && at < group[1])
      ? withTranslation(word, text)
      : word,
  )
}

export function translateRow(row: string, { text, message }: Translator): string {
  if (worldTexts.has(row)) return text(row)
  const [, speaker, words = ''] =
    /^((?:You say|You tell \S+|[^:]+ says|[^:]+ tells you):) (.*)$/.exec(row) ?? []
  if (speaker !== undefined) return `${message(speaker)} ${worldTexts.has(words) ? text(words) : words}`
  const [, checkbox, lesson = ''] = /^(\[[ x]\]) (.*)$/.exec(row) ?? []
  if (checkbox !== undefined) return `${checkbox} ${text(lesson)}`
  return withTranslatedNames(row, text)
    .split(/( {2,})/)
    .map(message)
    .join('')
}
