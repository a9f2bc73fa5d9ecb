// Finds the lines at which the app's functions begin.
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { CallSite } from './call-site.ts'
import { isTroupes } from './source-lines.ts'

interface Position {
  readonly url: string
  /** From zero, in the code that runs. */
  readonly line: number
  readonly column: number
}

/** Only the debugger knows where a function begins, and a build of Node.js may lack it. Use it after the run. */
export class FunctionLines {
  readonly #positions = new Map<unknown, Position>()

  /** Takes all functions at once, because the debugger is slow to start. */
  constructor(functions: readonly unknown[]) {
    const wanted = new Set(functions.filter((one) => typeof one === 'function'))
    if (!process.features.inspector || wanted.size === 0) return
    const session = new (process.getBuiltinModule('node:inspector').Session)()
    const urls = new Map<string, string>()
    const expression = "globalThis[Symbol.for('troupe.located')]"
    session.connect()
    // A session in the same thread answers synchronously.
    session.on('Debugger.scriptParsed', ({ params }) => void urls.set(params.scriptId, params.url))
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
            const url = urls.get(scriptId) ?? ''
            if (url.startsWith('file:') && !url.includes('node_modules') && !isTroupes(fileURLToPath(url)))
              this.#positions.set(run, { url, line: lineNumber, column: columnNumber })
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

/** A test runner keeps its source maps to itself, but applies them to stacks. So this makes a call at that position. */
function originalLine({ url, line, column }: Position): string | undefined {
  const call = compileFunction('return new CallSite()', ['CallSite'], {
    filename: url.includes('?') ? url : fileURLToPath(url),
    lineOffset: line,
    columnOffset: column - 'return '.length,
  }) as (site: typeof CallSite) => CallSite
  return call(CallSite).line()
}
