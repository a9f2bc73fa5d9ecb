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
