// Names the lines of the app's files, finds where its functions begin, and quotes the lines that a report names.
import { readFileSync } from 'node:fs'
import { findSourceMap, SourceMap } from 'node:module'
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import type { SourceMapPayload } from 'node:module'

const quotedWidth = 160

/** By their names in a report. Only these are quoted, because a payload can look like the name of any file. */
const namedFiles = new Map<string, string>()

interface Script {
  readonly url: string
  readonly sourceMapURL?: string | undefined
}

interface Position {
  readonly script: Script
  /** From zero, in the code that runs. */
  readonly line: number
  readonly column: number
}

/** In the built package most of this code is in `shared`. */
const ownFolders = 'runtime supervisors transports node actors shared scenarios/sim scenarios/testing'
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

/** Only the debugger knows where a function begins, and a build of Node.js may lack it. Use it after the run. */
export class FunctionLines {
  readonly #positions = new Map<unknown, Position>()

  /** Takes all functions at once, because the debugger is slow to start. */
  constructor(functions: readonly unknown[]) {
    const wanted = new Set(functions.filter((one) => typeof one === 'function'))
    if (!process.features.inspector || wanted.size === 0) return
    const session = new (process.getBuiltinModule('node:inspector').Session)()
    const scripts = new Map<string, Script>()
    const expression = "globalThis[Symbol.for('troupe.located')]"
    session.connect()
    // A session in the same thread answers synchronously.
    session.on('Debugger.scriptParsed', ({ params }) => void scripts.set(params.scriptId, params))
    session.post('Debugger.enable')
    for (const run of wanted) {
      Reflect.set(globalThis, Symbol.for('troupe.located'), run)
      session.post('Runtime.evaluate', { expression }, (_, found) => {
        session.post(
          'Runtime.getProperties',
          { objectId: found?.result.objectId ?? '' },
          (__, properties) => {
            const location = properties?.internalProperties?.find(
              ({ name }) => name === '[[FunctionLocation]]',
            )
            const {
              scriptId = '',
              lineNumber = 0,
              columnNumber = 0,
            } = (location?.value?.value ?? {}) as {
              scriptId?: string
              lineNumber?: number
              columnNumber?: number
            }
            const script = scripts.get(scriptId)
            if (script?.url.startsWith('file:') === true && !isTroupes(fileURLToPath(script.url)))
              this.#positions.set(run, { script, line: lineNumber, column: columnNumber })
          },
        )
      })
    }
    session.disconnect()
    Reflect.deleteProperty(globalThis, Symbol.for('troupe.located'))
  }

  of(run: unknown): string | undefined {
    const position = this.#positions.get(run)
    return position && originalLine(position)
  }

  /** The line of a function that sets a property, if only one of its lines does. */
  ofProperty(run: unknown, name: string): string | undefined {
    const position = this.#positions.get(run)
    if (position === undefined || !/^\w+$/.test(name)) return undefined
    const pattern = new RegExp(`(?<![\\w.])${name}\\s*:|\\.${name}\\s*[-+*/?|]*=(?!=)`)
    const [found, other] = String(run)
      .split('\n')
      .map((text, offset) => ({ offset, column: text.search(pattern) }))
      .filter(({ column }) => column >= 0)
    if (found === undefined || other !== undefined) return undefined
    const { offset, column } = found
    return originalLine(offset === 0 ? position : { ...position, line: position.line + offset, column })
  }
}

function originalLine({ script, line, column }: Position): string | undefined {
  const entry = sourceMapOf(script)?.findEntry(line, column)
  if (entry === undefined || !('originalSource' in entry))
    return lineText(fileURLToPath(script.url), line + 1)
  const source = new URL(entry.originalSource, script.url)
  return lineText(source.protocol === 'file:' ? fileURLToPath(source) : source.href, entry.originalLine + 1)
}

/** Node.js knows only the maps of the modules that it has loaded itself. Vitest and Jest put theirs into the script. */
function sourceMapOf({ url, sourceMapURL = '' }: Script): SourceMap | undefined {
  const inline = /^data:.*?base64,(.*)/.exec(sourceMapURL)?.[1]
  if (inline === undefined) return findSourceMap(url)
  return new SourceMap(JSON.parse(Buffer.from(inline, 'base64').toString()) as SourceMapPayload)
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
