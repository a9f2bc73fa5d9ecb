// Parses Markdown for the index and the page, and finds its links and tags. The browser uses this module too.
import { Marked, Tokenizer } from 'marked'
import type { MarkedExtension, Token, Tokens } from 'marked'
import type { RedirectedLink } from './model.ts'

export interface WikiLink {
  readonly target: string
  readonly heading?: string | undefined
  readonly alias?: string | undefined
}

/** Names and tags match regardless of case and Unicode composition. */
export const fold = (name: string): string => name.normalize('NFC').toLowerCase()

/** Parses the inside of `[[target#heading|alias]]`. Tables escape the bar. */
export function parseWikiLink(inside: string): WikiLink {
  const [destination = '', alias] = inside.split(/\\?\|/)
  // No heading is empty, so the sign at the end of `C#` is part of the name.
  const [target = '', ...headings] = /^[^#]+#$/.test(destination) ? [destination] : destination.split('#')
  return {
    target: target.trim().replace(/\.(md|markdown)$/i, ''),
    heading: headings.join('#') || undefined,
    alias: alias?.trim(),
  }
}

/** Whether `[[name]]` has this name as its target. */
export const isWikiTarget = (name: string): boolean =>
  !/[[\]]/.test(name) && parseWikiLink(name).target === name

export const redirectText = ({ target, was, now }: RedirectedLink): string =>
  `the link to "${target}" now leads to "${now}" instead of "${was}"`

export const isPicture = (name: string): boolean => /\.(png|jpe?g|gif|webp)$/i.test(name)

/** Returns undefined for a URL with a scheme. */
export function parseLocalLink(url: string): WikiLink | undefined {
  // Logseq labels a link to a page as [label]([[page]]).
  if (/^\[\[.+\]\]$/.test(url)) return parseWikiLink(url.slice(2, -2))
  if (/^([a-z][\w+.-]*:|\/\/)/i.test(url)) return undefined
  // An escaped # or | is part of a name.
  const link = parseWikiLink(url)
  try {
    const [target = '', heading, alias] = [link.target, link.heading, link.alias].map(
      (part) => part && decodeURIComponent(part),
    )
    return { target: target.trim(), heading, alias }
  } catch {
    return link
  }
}

/** Also Logseq's reference to a block. */
const wikiLink = /^(?:!?\[\[([^[\]\n]{1,1024})\]\]|\(\([\da-f-]{36}\)\))/

const syntax: MarkedExtension = {
  breaks: true,
  // HTML is shown as text, so the links in it count.
  tokenizer: {
    html: () => undefined,
    tag: () => undefined,
    def(source) {
      // A footnote is not the definition of a link.
      if (source.startsWith('[^')) return undefined
      // CommonMark allows tabs around the destination, where the parser accepts only spaces.
      const [head = ''] = /^ {0,3}\[.*\]:.*(?:\n.*){0,2}/.exec(source) ?? []
      if (!head.includes('\t')) return false
      const token = Tokenizer.prototype.def.call(this, head.replaceAll('\t', ' ') + source.slice(head.length))
      return token && { ...token, raw: source.slice(0, token.raw.length) }
    },
  },
  extensions: [
    {
      name: 'wikilink',
      level: 'inline',
      start: (source) => /\(\([\da-f]{8}-/.exec(source.slice(0, 1_000))?.index,
      tokenizer(source) {
        const [raw, text = raw] = wikiLink.exec(source) ?? []
        return raw === undefined ? undefined : { type: 'wikilink', raw, text }
      },
    },
    {
      name: 'callout',
      level: 'block',
      tokenizer(source) {
        const [raw, kind, title = '', body = ''] =
          /^ {0,3}> ?\[!([\w-]+)\][+-]? *(.*)((?:\n {0,3}>.*)*)/.exec(source) ?? []
        if (raw === undefined) return undefined
        const heading = {
          type: 'strong',
          raw: '',
          text: title,
          tokens: this.lexer.inline(title || (kind ?? '')),
        }
        const tokens = [heading, ...this.lexer.blockTokens(body.replace(/^ {0,3}> ?/gm, '').trimStart(), [])]
        return { type: 'callout', raw, kind, tokens }
      },
    },
    {
      // Outliners indent the items below a heading, which CommonMark would read as code.
      name: 'outline',
      level: 'block',
      tokenizer(source) {
        const [raw, indent] = /^(\t| {4})[ \t]*- .*(?:\n[ \t].*)*/.exec(source) ?? []
        if (raw === undefined) return undefined
        const items = raw.replace(new RegExp(`^${indent}`, 'gm'), '')
        return { type: 'outline', raw, tokens: this.lexer.blockTokens(items, []) }
      },
    },
    {
      name: 'highlight',
      level: 'inline',
      start: (source) => source.slice(0, 5_000).indexOf('=='),
      tokenizer(source) {
        const [raw, text = ''] = /^==(?![\s=])(.{1,2000}?)(?<!\s)==/.exec(source) ?? []
        return raw === undefined
          ? undefined
          : { type: 'highlight', raw, tokens: this.lexer.inlineTokens(text) }
      },
    },
    // Comments are parsed, so that a rename updates the links in them.
    {
      name: 'comment',
      level: 'inline',
      start: (source) => source.slice(0, 5_000).indexOf('%%'),
      tokenizer(source) {
        const [raw, text = ''] = /^%%([^]*?)%%/.exec(source) ?? []
        return raw === undefined ? undefined : { type: 'comment', raw, tokens: this.lexer.inlineTokens(text) }
      },
    },
    {
      name: 'comment',
      level: 'block',
      tokenizer(source) {
        // It may start inside a paragraph and span several blocks.
        const [raw, before = '', text = ''] =
          /^((?:(?!%%|\n\n|^[-*+>#|\s\d])[^`~]){0,2000})%%([^]*?)%%/.exec(source) ?? []
        if (raw === undefined || !text.includes('\n')) return undefined
        const tokens = [
          ...this.lexer.blockTokens(before, []),
          { type: 'comment', raw: '', tokens: this.lexer.blockTokens(text, []) },
        ]
        return { type: 'passage', raw, tokens }
      },
    },
  ],
}
const indexParser = new Marked(syntax)

/** Text that the parser fails on, such as very deep nesting, stays plain text, so that its note is still indexed. */
export function parseMarkdown(text: string, extensions?: readonly MarkedExtension[]): Token[] {
  const parser = extensions === undefined ? indexParser : new Marked(syntax, ...extensions)
  try {
    return parser.lexer(text, parser.defaults)
  } catch {
    return [{ type: 'text', raw: text, text }]
  }
}

export function findLinks(text: string): WikiLink[] {
  if (!/\[|\(\(/.test(text)) return []
  const linksIn = (token: Tokens.Generic): WikiLink[] => {
    let link: WikiLink | undefined
    if (token.type === 'wikilink') link = parseWikiLink(String(token['text']))
    else if (['link', 'image', 'def'].includes(token.type)) link = parseLocalLink(String(token['href']))
    return [...(link?.target ? [link] : []), ...(childrenOf(token) ?? []).flatMap(linksIn)]
  }
  return parseMarkdown(text).flatMap(linksIn)
}

/** The targets by which links refer to the blocks of a Logseq page. */
export function findBlockIds(text: string): string[] {
  return Array.from(text.matchAll(/^[ \t]*id:: ([\da-f-]{36})$/gm), ([, id]) => `((${id}))`)
}

/** Changes the targets of links outside code, and nothing else. `retarget` returns undefined to keep one. */
export function replaceLinks(
  text: string,
  retarget: (target: string, isWiki: boolean) => string | undefined,
): string {
  const destinations =
    /(?<=\[\[)[^[\]\n#|]+?(?:#(?=\\?\||\]\]))?(?=\\?[#|]|\]\])|(?<=\][(:]\s{0,99}<)[^>#\n]+|(?<=\][(:]\s{0,99})(?:[^\s()<#[]|\([^\s()]*\))+/g
  return text.replace(destinations, (written: string, offset: number) => {
    const isWiki = text.startsWith('[[', offset - 2)
    const { target = '' } = (isWiki ? parseWikiLink(written) : parseLocalLink(written)) ?? {}
    const replacement = target === '' ? undefined : retarget(target, isWiki)
    if (replacement === undefined || replacement === target) return written
    // The parser gives no positions, so this asks it whether a change here changes a link.
    const probe = `${text.slice(0, offset)}\uE000${text.slice(offset)}`
    if (!findLinks(probe).some((link) => link.target.startsWith('\uE000'))) return written
    const path = replacement + (/\.(md|markdown)$/i.exec(written)?.[0] ?? '')
    if (isWiki) return path
    return path.replace(text[offset - 1] === '<' ? /[%#|<>]/g : /[\s%()#|[]/g, (sign) =>
      /[()]/.test(sign) ? `%2${sign === '(' ? 8 : 9}` : encodeURIComponent(sign),
    )
  })
}

export function findTags(text: string): string[] {
  if (!/#[^\s#]/.test(text)) return []
  const prose = parseMarkdown(text).map(proseOf).join('\n')
  const tags =
    prose.match(/(?<=(?:^|[\s、。，])#)[\p{L}\p{M}\p{N}\p{Extended_Pictographic}_/-]{1,200}/gu) ?? []
  return [...new Set(tags)].filter((tag) => /\D/.test(tag))
}

/** The checkboxes, in the order of the text. */
export function findTasks(tokens: readonly Tokens.Generic[]): Tokens.Generic[] {
  return tokens.flatMap((token) => (token.type === 'checkbox' ? token : findTasks(childrenOf(token) ?? [])))
}

/** Flips one checkbox. Text in code can look like one, so each candidate is checked with the parser. */
export function toggleTask(
  text: string,
  index: number,
  parse: (text: string) => Token[] = parseMarkdown,
): string {
  const isChecked = (each: string): unknown => findTasks(parse(each))[index]?.['checked']
  const wasChecked = isChecked(text)
  for (const { index: start } of text.matchAll(/\[[ xX]\]/g).drop(index)) {
    const toggled = `${text.slice(0, start + 1)}${wasChecked === true ? ' ' : 'x'}${text.slice(start + 2)}`
    if (isChecked(toggled) !== wasChecked) return toggled
  }
  return text
}

/** Links leave out a heading's punctuation, and may have hyphens for its spaces. */
const lettersOf = (text: string): string => fold(text).replace(/[\p{P}\p{S}\s]/gu, '')

/** The index of the block that `Heading`, `Heading#Subheading` or `^id` names, or -1. */
export function findAnchor(blocks: readonly Tokens.Generic[], heading: string): number {
  let found = -1
  for (const name of fold(heading)
    .split('#')
    .map((part) => part.trim())) {
    if (name.startsWith('^')) return blocks.findIndex(({ raw }) => fold(raw).split(/\s/).includes(name))
    const after = found
    const [exact = -1, loose = -1] = [fold, lettersOf].map((simplify) =>
      blocks.findIndex(
        (block, index) =>
          index > after && block.type === 'heading' && simplify(String(block['text'])) === simplify(name),
      ),
    )
    found = exact < 0 ? loose : exact
  }
  return found
}

/** The blocks under a heading, or the block that ends with `^id`. All blocks if there is no such part. */
export function sectionOf(tokens: readonly Token[], heading: string): readonly Tokens.Generic[] {
  const blocks = tokens as readonly Tokens.Generic[]
  const start = findAnchor(blocks, heading)
  if (start < 0) return blocks
  if (blocks[start]?.type !== 'heading') return blocks.slice(start, start + 1)
  const endsIt = (block: Tokens.Generic, index: number): boolean =>
    index > start && block.type === 'heading' && block['depth'] <= blocks[start]?.['depth']
  const end = blocks.findIndex(endsIt)
  return blocks.slice(start, end < 0 ? undefined : end)
}

/** The text without code and links. */
function proseOf(token: Tokens.Generic): string {
  if (['code', 'codespan', 'def'].includes(token.type)) return ' '
  if (['wikilink', 'link', 'image'].includes(token.type)) return '[]'
  const children = childrenOf(token)
  return children === undefined ? token.raw : ` ${children.map(proseOf).join('')} `
}

function childrenOf(token: Tokens.Generic): Tokens.Generic[] | undefined {
  if (token.type !== 'table') return token.tokens ?? (token['items'] as Token[] | undefined)
  const { header, rows } = token as Tokens.Table
  return [header, ...rows].flat().map(({ tokens }) => ({ type: 'cell', raw: '', tokens }))
}
