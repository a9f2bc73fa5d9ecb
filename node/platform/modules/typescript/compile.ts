// Turns one file into JavaScript that behaves like the output of tsc, and caches the result.
//
// Stored indexes and workflow runs depend on the text of functions. So if stripping the types gives that behaviour, the
// file keeps the function text that Node.js gives it, and only the other files go to the compiler.
import { join } from 'node:path'
import { analyze } from './analyze.ts'
import { digestOf, readCache, writeCache } from './cache.ts'
import { areCurrent, noteInputs } from './inputs.ts'
import { lex } from './outline.ts'
import { definesClassFields, emitsCommonJs, forgetProjects, projectOf } from './project.ts'
import { stripTypes } from './source.ts'
import { releasePrograms, transform } from './transform.ts'
import type { Analysis } from './analyze.ts'
import type { Inputs } from './inputs.ts'

export interface CompiledModule extends Pick<Analysis, 'code' | 'imports' | 'commonJsNames'> {
  /** A script has neither imports nor exports, so its format depends on how it is loaded. */
  readonly format: 'module' | 'commonjs' | 'script'
  readonly hasSourceMap: boolean
  /** The cache key of the other files on which the code depends. Many modules share one list. */
  readonly inputsKey?: string
}

/** Told when compiling starts and ends. It blocks the thread, also if a handler imports a module later. */
export const compilingListeners: Set<(isCompiling: boolean) => void> = new Set()

/** Whether the files in each list of inputs are unchanged. */
const checkedInputs = new Map<string, boolean>()

/** @throws {Error} if the file has a syntax error, or depends on settings that cannot be read */
export function compile(file: string, source: string): CompiledModule {
  const { options, problem } = projectOf(file)
  const digest = digestOf(JSON.stringify([options, problem, emitsCommonJs(file)]) + source)
  const cached = readCache(file) as (CompiledModule & { readonly digest: string }) | undefined
  if (cached?.digest === digest && (cached.inputsKey === undefined || areUnchanged(cached.inputsKey)))
    return cached
  return whileCompiling(() => {
    const compiled = stripped(file, source) ?? transformed(file, source)
    writeCache(file, { ...compiled, digest })
    return compiled
  })
}

/** Runs work that may use the compiler, so that its time does not count as a stall of the thread. */
export function whileCompiling<T>(work: () => T): T {
  for (const listener of compilingListeners) listener(true)
  try {
    return work()
  } finally {
    for (const listener of compilingListeners) listener(false)
  }
}

/** Counts a step in loading modules as progress of the thread. */
export function noteLoading(): void {
  whileCompiling(() => undefined)
}

/** Frees memory, and makes the next load notice edits of settings and types. */
export function resetCompiler(): void {
  checkedInputs.clear()
  releasePrograms()
  forgetProjects()
}

/** Loads the parsers, for a process that has time before it imports an app. */
export function warmUpCompiler(): void {
  const sample = 'import { a } from "a"; export const b = ({ c }: { c: number }): number => a(c + 1)'
  const file = join(process.cwd(), 'sample.mts')
  lex(stripped(file, sample)?.code ?? '')
  transform(file, `${sample}; enum D { e }`, projectOf(file))
  resetCompiler()
}

function stripped(file: string, source: string): CompiledModule | undefined {
  const code = emitsCommonJs(file) ? undefined : stripTypes(file, source)
  const analysis = code === undefined ? undefined : analyze(code)
  if (analysis === undefined) return undefined
  const { options, problem } = projectOf(file)
  if (analysis.hasAmbiguousFields && (problem !== undefined || !definesClassFields(options))) return undefined
  if (analysis.hasAmbiguousImports && options.verbatimModuleSyntax !== true) return undefined
  return moduleOf(analysis)
}

function transformed(file: string, source: string): CompiledModule {
  const { code, isCommonJs, inputs } = transform(file, source, projectOf(file))
  const analysis = isCommonJs ? undefined : analyze(code)
  return {
    format: isCommonJs ? 'commonjs' : 'module',
    imports: [],
    commonJsNames: [],
    ...(analysis && moduleOf(analysis)),
    code,
    hasSourceMap: true,
    ...(Object.keys(inputs).length > 0 && { inputsKey: store(inputs) }),
  }
}

function moduleOf({ code, imports, commonJsNames, hasModuleSyntax }: Analysis): CompiledModule {
  return { code, imports, commonJsNames, format: hasModuleSyntax ? 'module' : 'script', hasSourceMap: false }
}

function store(inputs: Inputs): string {
  const key = digestOf(JSON.stringify(inputs))
  if (checkedInputs.get(key) !== true) {
    writeCache(key, inputs)
    noteInputs(inputs)
    checkedInputs.set(key, true)
  }
  return key
}

function areUnchanged(key: string): boolean {
  if (!checkedInputs.has(key)) {
    const inputs = readCache(key) as Inputs | undefined
    noteInputs(inputs ?? {})
    checkedInputs.set(key, inputs !== undefined && areCurrent(inputs))
  }
  return checkedInputs.get(key) === true
}
