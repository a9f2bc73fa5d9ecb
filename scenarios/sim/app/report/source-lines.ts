// Names the lines of the app's files, and quotes the lines that a report names.
import { readFileSync } from 'node:fs'
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { escapeText } from '../../../../runtime/faults/escape.ts'

const quotedWidth = 160

/** By their names in a report. Only these are quoted, because a payload can look like the name of any file. */
const namedFiles = new Map<string, string>()

/** In the built package most of this code is in the two folders `shared`. */
const ownFolders =
  'runtime supervisors transports node actors shared scenarios/shared scenarios/sim scenarios/testing'
    .split(' ')
    .map((folder) => fileURLToPath(new URL(`../../../../${folder}/`, import.meta.url)))

export function isTroupes(file: string): boolean {
  return ownFolders.some((folder) => file.startsWith(folder))
}

/** Such as `src/app.ts:41`. */
export function lineText(file: string, line: number): string {
  const near = relative(process.cwd(), file)
  const name = near.startsWith('..') ? file : near
  namedFiles.set(name, file)
  return `${name}:${line}`
}

/** The code of each line that a text names. A line that opens a block is continued with the first two of that block. */
export function codeAt(text: string): string[] {
  return linesNamedIn(text).flatMap(([name, line]) => {
    const [own = '', ...next] = linesOf(name)
      .slice(line - 1, line + 2)
      .map((one) => one.trim())
    const code = own.endsWith('{') ? [own, ...next].join(' ') : own
    return code ? escapeText(code, quotedWidth) : []
  })
}

/** Quotes each line that the texts name, with the given number of lines before and after it. */
export function sourceExcerpts(texts: readonly (readonly [text: string, around: number])[]): string[] {
  const named = texts.flatMap(([text, around]) =>
    linesNamedIn(text).map(([name, line]) => ({ name, line, around })),
  )
  return [...Map.groupBy(named, ({ name }) => name)].flatMap(([name, own]) => {
    const aroundOf = new Map(own.toSorted((a, b) => a.around - b.around).map((one) => [one.line, one.around]))
    const isShown = (number: number): boolean =>
      aroundOf.entries().some(([line, around]) => Math.abs(number - line) <= around)
    const quoted = linesOf(name).flatMap((code, index) => {
      const number = index + 1
      if (!isShown(number)) return isShown(number - 1) ? ['       …'] : []
      return `${aroundOf.has(number) ? '>' : ' '}${String(number).padStart(5)}  ${escapeText(code, quotedWidth)}`
    })
    return quoted.length === 0 ? [] : ['', name].concat(quoted)
  })
}

/** In the order of the text. */
function linesNamedIn(text: string): [name: string, line: number][] {
  const names = [...namedFiles.keys()].map((name) => RegExp.escape(name))
  if (names.length === 0) return []
  const found = text.matchAll(new RegExp(`(?<![\\w/.-])(${names.join('|')}):(\\d+)`, 'g'))
  return Array.from(found, ([, name = '', line]) => [name, Number(line)])
}

function linesOf(name: string): string[] {
  const file = namedFiles.get(name)
  try {
    return file === undefined ? [] : readFileSync(file, 'utf8').replaceAll('\t', '  ').split(/\r?\n/)
  } catch {
    // A source map may name a file that was not installed.
    return []
  }
}
