// The translations of one language. Keys are the English texts, and a translation with values is an ICU message.
//
// The API, the sandbox and stored feedback are always in English, so the page translates their messages by matching them
// against the keys of `messages`. There `{name}` is a value, which is copied, and `{_name}` is a nested message.
import { IntlMessageFormat } from 'intl-messageformat'

export type Entries = Readonly<Record<string, string>>
export type Values = Readonly<Record<string, string | number>>

interface Template {
  readonly pattern: RegExp
  readonly translation: string
}

/** A JSON string, which may have been shortened. It holds the user's text, so no message starts or ends inside it. */
const quoted = String.raw`"(?:\\.|[^"\\])*(?:"|…(?=\.))`
const value = String.raw`(?:${quoted}|(?![.?] )[^"])+?|"`
const sentence = new RegExp(String.raw`^(?:${quoted}|[^])*?(?:[.?] |$)`)

export class Catalogue {
  readonly language: string
  readonly #texts: ReadonlyMap<string, string>
  readonly #templates: readonly Template[]

  constructor(language: string, texts: Entries, messages: Entries) {
    this.language = language
    this.#texts = new Map(Object.entries(texts))
    this.#templates = Object.entries(messages).map(([key, translation]) => ({
      pattern: patternOf(key),
      translation,
    }))
  }

  text(english: string, values?: Values): string | undefined {
    const translation = this.#texts.get(english)
    return translation === undefined ? undefined : this.#format(translation, values)
  }

  /** Translates sentence by sentence, each with the first template that fits. Unknown sentences stay in English. */
  message(english: string): string {
    let translated = ''
    for (let rest = english; rest !== '';) {
      const { length, text } = this.#firstSentence(rest)
      translated += text
      rest = rest.slice(length)
    }
    return translated
  }

  #firstSentence(english: string): { length: number; text: string } {
    const [gap] = /^[. ]+/.exec(english) ?? []
    if (gap !== undefined) return { length: gap.length, text: gap }
    for (const { pattern, translation } of this.#templates) {
      const match = pattern.exec(english)
      if (match === null) continue
      const values = match.groups
      for (const [name, text] of Object.entries(values ?? {}))
        if (values !== undefined && name.startsWith('_')) values[name] = this.message(text)
      return { length: match[0].length, text: this.#format(translation, values) }
    }
    const [text = english] = sentence.exec(english) ?? []
    return { length: text.length, text }
  }

  #format(translation: string, values: Values | undefined): string {
    if (values === undefined) return translation
    return new IntlMessageFormat(translation, this.language, undefined, { ignoreTag: true }).format(
      values,
    ) as string
  }
}

function patternOf(key: string): RegExp {
  const parts = key
    .split(/\{(\w+)\}/)
    .map((part, index) =>
      index % 2 === 1 ? `(?<${part}>${value})` : part.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'),
    )
  const end = /[.?:]$/.test(key) ? '(?= |$)' : String.raw`(?=\. |\.?$)`
  return new RegExp(`^${parts.join('')}${end}`)
}
