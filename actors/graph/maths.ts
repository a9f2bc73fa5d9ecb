// Finds formulas in Markdown by Obsidian's delimiters. The browser uses this module.
import type { MarkedExtension, Tokens } from 'marked'

/** There is no space inside the signs and no digit after them, so that "$5 or $6" and "$5-$6" stay prices. */
const inline = /^\$(?![\s$])((?:\\[^]|[^\\$`])+)(?<!(?<!\\)\s)\$(?!\d)/
const display = /^\$\$((?:\\[^]|[^\\`])+?)\$\$/
/**
 * A formula of several lines, after the start of its paragraph. It is found before the other blocks, because its lines
 * may be blank, or look like a list or the underline of a heading.
 */
const block =
  /^((?:(?!\$\$|\n\n|(?<![^\n])(?:[>#|\t]| {4}| *(?:[-*+]|\d+[.)]) | *```| *~~~))(?:\\.|`[^`\n]+`|[^`\\])){0,2000})\$\$((?:\\[^]|[^\\`])+?)\$\$/

const formula = (raw: string, text: string): Tokens.Generic => ({
  type: 'maths',
  raw,
  text: text.trim(),
  displayMode: raw.startsWith('$$'),
})

export const maths: MarkedExtension = {
  extensions: [
    {
      name: 'maths',
      level: 'inline',
      start: (source) => source.indexOf('$'),
      tokenizer(source) {
        const [raw, text = ''] = display.exec(source) ?? inline.exec(source) ?? []
        return raw === undefined ? undefined : formula(raw, text)
      },
    },
    {
      name: 'maths',
      level: 'block',
      tokenizer(source) {
        const [raw, before = '', text = ''] = block.exec(source) ?? []
        if (raw === undefined || !text.includes('\n') || before.includes('%%')) return undefined
        const tokens = [...this.lexer.blockTokens(before, []), formula(raw.slice(before.length), text)]
        return { type: 'passage', raw, tokens }
      },
    },
  ],
}

/** By `mathvariant`: its letter A, its digit 0, and the letters that Unicode has outside the alphabet's range. */
const alphabets: Readonly<Record<string, { first: number; zero?: number; others?: string }>> = {
  bold: { first: 0x1d400, zero: 0x1d7ce },
  'bold-italic': { first: 0x1d468, zero: 0x1d7ce },
  script: { first: 0x1d49c, others: 'ℬℰℱℋℐℒℳℛℯℊℴ' },
  fraktur: { first: 0x1d504, others: 'ℭℌℑℜℨ' },
  'double-struck': { first: 0x1d538, zero: 0x1d7d8, others: 'ℂℍℕℙℚℝℤ' },
  'sans-serif': { first: 0x1d5a0, zero: 0x1d7e2 },
  monospace: { first: 0x1d670, zero: 0x1d7f6 },
}
const latinLetters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

/** Replaces Latin letters and digits with Unicode's mathematical ones, such as ℝ for a double-struck R. */
export function styledLetters(text: string, variant: string): string {
  const { first, zero, others = '' } = alphabets[variant] ?? {}
  if (first === undefined) return text
  return text
    .replaceAll(
      /[A-Za-z]/g,
      (letter) =>
        others[others.normalize('NFKC').indexOf(letter)] ??
        String.fromCodePoint(first + latinLetters.indexOf(letter)),
    )
    .replaceAll(/\d/g, (digit) => (zero === undefined ? digit : String.fromCodePoint(zero + Number(digit))))
}
