// Looks at code that may not parse, to explain its errors. It never decides whether code runs.

const textOrComment = /\/\/.*|\/\*[^]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/g
const closers: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}' }

/** Replaces comments and the contents of strings with spaces, so that positions stay. */
export function maskText(source: string): string {
  return source.replaceAll(textOrComment, (text) => {
    const blank = text.replaceAll(/[^\n]/g, ' ')
    if (text.startsWith('/')) return blank
    let masked = `0${blank.slice(1)}`
    // The expressions in a template are code.
    for (const { 0: code, index } of text.startsWith('`') ? text.matchAll(/(?<=\$\{)[^{}]*(?=\})/g) : [])
      masked = masked.slice(0, index) + maskText(code) + masked.slice(index + code.length)
    return masked
  })
}

export function maskComments(source: string): string {
  return source.replaceAll(textOrComment, (text) =>
    text.startsWith('/') ? text.replaceAll(/[^\n]/g, ' ') : text,
  )
}

export function lineAt(source: string, index: number): number {
  return source.slice(0, index).split('\n').length
}

export function namesIn(source: string): string[] {
  return [...new Set(maskText(source).match(/[\p{L}_$][\p{L}\p{N}_$]*/gu))]
}

/** Describes the first quote or bracket without a partner. */
export function findUnpaired(source: string): { line: number; advice: string } | undefined {
  const masked = maskText(source)
  const at = (index: number, advice: string) => ({ line: lineAt(source, index), advice })
  const curly = /[“”‘’«»„]/.exec(masked)
  if (curly !== null) return at(curly.index, `${curly[0]} is a curly quote. Type a straight one: ' or ".`)
  const quote = /['"`]/.exec(masked)
  if (quote !== null)
    return at(quote.index, `Text that starts with ${quote[0]} needs another ${quote[0]} at its end.`)
  const open: RegExpExecArray[] = []
  const unclosed = ({ 0: bracket, index }: RegExpExecArray) =>
    at(index, `The ${bracket} on line ${lineAt(source, index)} has no closing ${closers[bracket]}.`)
  for (const match of masked.matchAll(/[()[\]{}]/g)) {
    if (match[0] in closers) {
      open.push(match)
      continue
    }
    const last = open.pop()
    if (last !== undefined && closers[last[0]] === match[0]) continue
    if (last !== undefined && open.some(([bracket]) => closers[bracket] === match[0])) return unclosed(last)
    return at(match.index, `The ${match[0]} on line ${lineAt(source, match.index)} has no opening bracket.`)
  }
  const last = open.at(-1)
  return last && unclosed(last)
}

/** Passes each loop's line and condition through the function `name`. Loops over a collection are left alone. */
export function wrapLoopConditions(source: string, name: string): string {
  const masked = maskText(source)
  const edits = [...masked.matchAll(/\b(while|for)\s*\(/g)].flatMap(({ 0: head, 1: keyword, index }) => {
    const bounds = separatorsFrom(masked, index + head.length - 1)
    const [from, to] = keyword === 'while' ? bounds : bounds.slice(1)
    if (from === undefined || to === undefined) return []
    const isEmpty = masked.slice(from + 1, to).trim() === ''
    return [
      { at: from + 1, text: `${name}(${lineAt(source, index)}, (${isEmpty ? 'true' : ''}` },
      { at: to, text: '))' },
    ]
  })
  return edits
    .toSorted((a, b) => a.at - b.at)
    .reduceRight((text, edit) => text.slice(0, edit.at) + edit.text + text.slice(edit.at), source)
}

/** The positions of a parenthesis, the semicolons directly inside it, and its end. */
function separatorsFrom(masked: string, start: number): number[] {
  const positions = [start]
  for (let index = start + 1, depth = 1; index < masked.length; index++) {
    const char = masked.charAt(index)
    depth += Number(char in closers) - Number(')]}'.includes(char))
    if (depth === 0) return [...positions, index]
    if (char === ';' && depth === 1) positions.push(index)
  }
  return []
}

/** The candidate that is one or two typing mistakes away. */
export function similarName(name: string, candidates: readonly string[]): string | undefined {
  const allowed = name.length > 5 ? 2 : 1
  const [best] = candidates
    .filter(
      (other) => other !== name && Math.abs(other.length - name.length) <= allowed && other.length <= 40,
    )
    .map((other) => ({ other, edits: editDistance(name.toLowerCase(), other.toLowerCase()) }))
    .filter(({ edits }) => edits <= allowed && edits < name.length)
    .toSorted((a, b) => a.edits - b.edits)
  return best?.other
}

/** Swapping two neighbours counts as one edit. */
function editDistance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, index) => index)]
  const cell = (i: number, j: number): number => rows[i]?.[j] ?? Infinity
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    rows.push(row)
    for (let j = 1; j <= b.length; j++) {
      const swap = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1] ? cell(i - 2, j - 2) + 1 : Infinity
      row.push(
        Math.min(
          cell(i - 1, j) + 1,
          cell(i, j - 1) + 1,
          cell(i - 1, j - 1) + Number(a[i - 1] !== b[j - 1]),
          swap,
        ),
      )
    }
  }
  return cell(a.length, b.length)
}
