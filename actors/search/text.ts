// Tokenizes documents and queries in any script, and cuts text into snippets and chunks.
import type { SearchOptions } from './search-input.ts'

/** Scripts without spaces between words are indexed by character, and their words are queried as phrases. */
const unspaced =
  /[[\p{scx=Han}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Laoo}\p{sc=Khmr}\p{sc=Mymr}]&&\p{L}]/v
const token = new RegExp(
  String.raw`${unspaced.source}\p{M}*|[[\p{L}\p{N}\p{M}]--${unspaced.source}]+|\p{Extended_Pictographic}`,
  'gv',
)
/** Marks that people often leave out. In other scripts, marks distinguish words. */
const optionalMarks = /(?<=[\p{sc=Latn}\p{sc=Grek}\p{sc=Arab}\p{sc=Hebr}е])\p{M}+/gu
const invisible = /\u00ad|\u0640|\u200c|\u200d|\ufe0f/g
const plainLetters: Readonly<Record<string, string>> = {
  ß: 'ss',
  ς: 'σ',
  ı: 'i',
  ł: 'l',
  ø: 'o',
  đ: 'd',
  æ: 'ae',
  œ: 'oe',
}

const snippetLength = 200
const chunkLength = 800
const chunkOverlap = 100

export function tokenize(text: string): string[] {
  if (!/\P{ASCII}/u.test(text)) return text.toLowerCase().match(/[a-z0-9]+/g) ?? []
  const decomposed = text.replace(/[™℠]/g, ' ').normalize('NFKD').toLowerCase()
  const folded = decomposed
    .replace(invisible, '')
    .replace(optionalMarks, '')
    .replace(/[ßςıłøđæœ]/g, (letter) => plainLetters[letter] ?? letter)
  return folded.normalize('NFC').match(token) ?? []
}

/**
 * Names that end in signs, such as C++ and F#. Their tokens have full-width signs, which SQLite does not take for
 * separators, and which `tokenize` never returns.
 */
function signedNames(text: string): string[] {
  const names = text.match(/(?<![a-z\d])(?:[a-z]+\+\+|[a-z]#)(?![a-z+#])/gi) ?? []
  return names.map((name) => name.toLowerCase().replaceAll('+', '＋').replace('#', '＃'))
}

/** The names with signs come last, so that they do not interrupt phrases. */
export const indexedTokens = (text: string): string[] => tokenize(text).concat(signedNames(text))

/** Stands for all words of a title that start with the same character as this word. */
export const initialToken = ([initial]: string): string => `＾${initial}`

/**
 * The query's words and quoted phrases, each as tokens joined by spaces. Nothing else in a query is syntax.
 * The other forms of a word follow it, each after a `|`.
 */
export function queryPhrases(query: string, { match, formsOf }: SearchOptions): string[] {
  const parts = query.replace(/[“”„«»]/g, '"').match(/"[^"]*"|[^\s",;，、]+/g) ?? []
  const words = parts.flatMap((part) => {
    if (match !== 'any' || part.startsWith('"') || !unspaced.test(part)) return [part]
    return Array.from(
      new Intl.Segmenter('und', { granularity: 'word' }).segment(part),
      ({ segment }) => segment,
    )
  })
  const phrases = words.flatMap((word) => {
    const [names, tokens] = [signedNames(word), tokenize(word)]
    const forms = word.startsWith('"') || names.length > 0 ? [] : (formsOf?.(tokens.at(-1) ?? '') ?? [])
    if (forms.length > 0)
      return [tokens.join(' '), ...forms.map((form) => tokens.toSpliced(-1, 1, form).join(' '))].join('|')
    return names.length === tokens.length ? names : names.concat(tokens.join(' '))
  })
  return [...new Set(phrases)].filter((phrase) => phrase !== '')
}

/** An FTS5 expression. Tokens contain no quotation marks, so they cannot end their string. */
export function matchExpression(phrases: readonly string[], { match, prefix }: SearchOptions): string {
  const terms = phrases.map((phrase, index) => {
    const [typed, ...forms] = phrase.split('|')
    const term = `"${typed}"${prefix === true && index === phrases.length - 1 ? '*' : ''}`
    const others = forms.map((form) => form.replace(/[^*]+/, '"$&"'))
    return others.length === 0 ? term : `(${[term, ...others].join(' OR ')})`
  })
  return terms.join(match === 'any' ? ' OR ' : ' AND ')
}

/** Plain text from the part of the document with the most phrases, or from `start` if it has none. */
export function snippet(text: string, phrases: readonly string[], start = 0): string {
  const wanted = phrases.map((phrase) => phrase.replaceAll('*', '').split('|'))
  let bestCount = 0
  const scanLength = Math.min(text.length, 100_000)
  for (let offset = 0; offset < scanLength && bestCount < phrases.length; offset += snippetLength / 2) {
    const tokens = ` ${indexedTokens(text.slice(offset, offset + snippetLength)).join(' ')}`
    const count = wanted.filter((forms) => forms.some((form) => tokens.includes(` ${form}`))).length
    if (count > bestCount) [bestCount, start] = [count, offset]
  }
  const end = start + snippetLength
  const wordStart = /\S{0,20}$/.exec(text.slice(Math.max(0, start - 20), start))?.[0] ?? ''
  const wordEnd = /^\S{0,20}/.exec(text.slice(end, end + 20))?.[0] ?? ''
  const excerpt = cut(text, start - wordStart.length, end + wordEnd.length).replace(/\s+/g, ' ')
  return `${start > 0 ? '…' : ''}${excerpt.trim()}${end + wordEnd.length < text.length ? '…' : ''}`
}

/** Overlapping pieces that fit a small embedding model, each with the title for context. */
export function chunks(title: string, text: string): { start: number; text: string }[] {
  const length = unspaced.test(text) ? chunkLength / 2 : chunkLength
  const pieces = []
  for (let start = 0; start === 0 || start + chunkOverlap < text.length; start += length - chunkOverlap) {
    pieces.push({ start, text: `${cut(title, 0, 200)}\n${cut(text, start, start + length)}`.trim() })
  }
  return pieces.filter((piece) => piece.text !== '')
}

/** Slices without leaving half of a surrogate pair. */
function cut(text: string, start: number, end: number): string {
  return text.slice(start, end).replace(/\p{Surrogate}/gu, '')
}
