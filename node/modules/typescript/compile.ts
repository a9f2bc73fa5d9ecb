// Turns one TypeScript file into JavaScript, and caches the result for other threads and later starts.
//
// Stored indexes and workflow runs depend on the text of functions. So a file whose types Node.js can strip gets exactly
// the function text that Node.js gives it, and only the other files are transformed.
import { hash, randomUUID } from 'node:crypto'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import module from 'node:module'
import { join } from 'node:path'
import { packageVersion } from '../../version.ts'
import { analyze } from './analyze.ts'
import { forgetProjects, projectOf } from './project.ts'
import { transform } from './transform.ts'
import type { Analysis } from './analyze.ts'

export interface CompiledModule extends Analysis {
  /** Of the source and the version of Troupe. */
  readonly digest: string
  /** A digest of the compiler settings, present only if the file was transformed. */
  readonly settings?: string
  /** The interfaces and type aliases that it exports. */
  readonly types: readonly string[]
}

const typeExport = /\bexport\s+(?:declare\s+)?(?:interface|type)\s+([^\s<={*]+)/g
const compiled = new Map<string, CompiledModule>()

/** Undefined if the parser does not know the file's JavaScript syntax, which Node.js still may. @throws {SyntaxError} */
export function compile(file: string, source: string): CompiledModule | undefined {
  const digest = hash('sha256', `${packageVersion()} ${source}`)
  let result = compiled.get(file) ?? readCache(file)
  if (result?.digest !== digest || (result.settings !== undefined && result.settings !== settingsOf(file))) {
    const analysis = stripped(file, source) ?? transformed(file, source)
    if (analysis === undefined) return undefined
    const types = Array.from(source.matchAll(typeExport), ([, name = '']) => name)
    if (/\bexport\s+default\s+interface\s/.test(source) || exportsTypeAsDefault(source)) types.push('default')
    result = { ...analysis, digest, types }
    writeCache(file, result)
  }
  compiled.set(file, result)
  return result
}

/** Loads the parsers, for a process that has time before it imports an app. */
export function warmUpCompiler(): void {
  const sample = 'import { a } from "a"; export const b = ({ c }: { c: number }): number => a(c + 1)'
  stripped('sample.ts', sample)
  transformed(join(process.cwd(), 'sample.ts'), `${sample}; enum D { e }`)
  // The settings may change before the app is imported.
  forgetProjects()
}

function stripped(file: string, source: string): Analysis | undefined {
  const code = file.endsWith('x') || exportsTypeAsDefault(source) ? undefined : stripTypes(source)
  const analysis = code === undefined ? undefined : analyze(code)
  return file.endsWith('.cts') && analysis?.hasModuleSyntax === true ? undefined : analysis
}

/** Stripping keeps `export default Name` even if `Name` is only a type, and the statement then throws. */
function exportsTypeAsDefault(source: string): boolean {
  const [, name] = /\bexport default (\w+);?$/m.exec(source) ?? []
  if (name === undefined || name in globalThis || !new RegExp(`\\b(interface|type) ${name}\\b`).test(source))
    return false
  return stripTypes(source)?.match(new RegExp(`\\b${name}\\b`, 'g'))?.length === 1
}

function transformed(file: string, source: string): (Analysis & { settings: string }) | undefined {
  const analysis = analyze(transform(file, source, projectOf(file)))
  return analysis && { ...analysis, settings: settingsOf(file) }
}

/** Undefined if the file needs more than stripping, or has an error, which the transformer then reports. */
function stripTypes(source: string): string | undefined {
  // Node.js calls this function experimental in a warning, which it does not print when it strips the same file itself.
  const { emitWarning } = process
  process.emitWarning = () => {}
  try {
    return module.stripTypeScriptTypes(source)
  } catch {
    return undefined
  } finally {
    process.emitWarning = emitWarning
  }
}

function settingsOf(file: string): string {
  const { options, problem } = projectOf(file)
  return hash('sha256', JSON.stringify([options, problem]))
}

/** One entry for each file, in the compile cache of Node.js, which is separate for each user and version. */
function cacheEntryOf(file: string): string | undefined {
  if (module.getCompileCacheDir() === undefined) module.enableCompileCache()
  const folder = module.getCompileCacheDir()
  return folder === undefined ? undefined : join(folder, `troupe-${hash('sha256', file)}.json`)
}

function readCache(file: string): CompiledModule | undefined {
  const entry = cacheEntryOf(file)
  try {
    return entry === undefined ? undefined : (JSON.parse(readFileSync(entry, 'utf8')) as CompiledModule)
  } catch {
    return undefined
  }
}

function writeCache(file: string, result: CompiledModule): void {
  const entry = cacheEntryOf(file)
  if (entry === undefined) return
  const draft = `${entry}.${randomUUID()}`
  try {
    writeFileSync(draft, JSON.stringify(result), { mode: 0o600 })
    renameSync(draft, entry)
  } catch {
    // Without the entry, the next start compiles the file again.
  }
}
