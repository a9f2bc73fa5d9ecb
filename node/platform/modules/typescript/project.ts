// Finds the compiler settings that apply to a file.
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { noteConsulted } from './consulted-files.ts'
import { library } from './libraries.ts'
import type { TsConfigJson } from 'get-tsconfig'

export interface Project {
  /** Of tsconfig.json, if there is one. */
  readonly path?: string
  /** The folder to which `paths` are relative if there is no `baseUrl`. */
  readonly pathsFolder?: string | undefined
  readonly options: TsConfigJson.CompilerOptions
  /**
   * Why tsconfig.json cannot be read. A deployment often lacks the file that it extends, so this is an error only for
   * a module that depends on the settings.
   */
  readonly problem?: string
  /** The configuration files in `references`. */
  readonly references: readonly string[]
  includes(file: string): boolean
  /** What `paths` and `baseUrl` make of a specifier, in order of preference. */
  pathsOf(specifier: string): string[]
}

const unconfigured: Project = { options: {}, references: [], includes: () => false, pathsOf: () => [] }
const reportedProblems = new Set<string>()
const packageTypes = new Map<string, 'module' | 'other'>()
const byFolder = new Map<string, Project>()
const byConfigFile = new Map<string, Project>()
/** For a source file, the configuration file of the module that first imported it. */
const importerConfigs = new Map<string, string>()

/**
 * Uses the nearest tsconfig.json, or the project that it refers to for this file, as in Vite's templates. If none of
 * them includes the file, it belongs to the project that imports it, as it does for tsc.
 */
export function projectOf(file: string): Project {
  const nearest = nearestProject(dirname(file))
  if (nearest.problem !== undefined || nearest.includes(file)) return nearest
  const referenced = nearest.references.map(projectAt).find((project) => project.includes(file))
  const importerConfig = importerConfigs.get(file)
  return referenced ?? (importerConfig === undefined ? nearest : projectAt(importerConfig))
}

/** Gives a file the settings of its first importer, unless a project includes the file. */
export function inheritProject(file: string, importer: string): void {
  if (importerConfigs.has(file)) return
  const { path } = projectOf(importer)
  if (path !== undefined) importerConfigs.set(file, path)
}

/** Whether the file is written for a compiler or bundler, and not for Node.js itself. */
export function expectsCompiler(file: string): boolean {
  if (packageTypeOf(file) === 'module') return false
  const { options } = projectOf(file)
  const isForNode = [
    options.allowImportingTsExtensions,
    options.erasableSyntaxOnly,
    options.verbatimModuleSyntax,
  ].includes(true)
  return options.module !== undefined && !isForNode
}

/** Whether tsc compiles the file to CommonJS. @throws {Error} if that depends on settings that cannot be read */
export function emitsCommonJs(file: string): boolean {
  if (/\.[cm]ts$/.test(file) || packageTypeOf(file) === 'module') return file.endsWith('.cts')
  const { options, problem } = projectOf(file)
  // A package that exports its sources leaves the format to the project that uses it.
  if (problem !== undefined && !file.includes('node_modules'))
    throw unknownSettings(file, 'imports and exports')
  return expectsCompiler(file) && /^(commonjs|node)/i.test(options.module ?? '')
}

export function unknownSettings(file: string, syntax: string): Error {
  return new Error(`The ${syntax} of ${file} depend on compiler settings, but ${projectOf(file).problem}`)
}

/** The value of `useDefineForClassFields`, whose default depends on the target. */
export function definesClassFields(options: Project['options']): boolean {
  return options.useDefineForClassFields ?? !lacksClassFields(options.target)
}

export function lacksClassFields(target: string | undefined): boolean {
  return /^es([356]|201\d|202[01])$/i.test(target ?? '')
}

/** Without its settings, a deployed class may behave differently than it did in development. Warns once per project. */
export function warnOfUnknownFields(file: string, problem: string): void {
  if (reportedProblems.has(problem)) return
  reportedProblems.add(problem)
  process.emitWarning(
    `Class fields without an initializer, as in ${file}, are set to undefined, because ${problem}`,
  )
}

/** Makes the next load read the settings again, because the user may correct them after a failure. */
export function forgetProjects(): void {
  packageTypes.clear()
  byFolder.clear()
  byConfigFile.clear()
}

/** The `type` in the nearest package.json above a path. */
export function packageTypeOf(path: string): 'module' | 'other' {
  const folder = dirname(path)
  let type = packageTypes.get(folder)
  if (type === undefined) {
    const manifest = join(folder, 'package.json')
    if (existsSync(manifest))
      type = /"type"\s*:\s*"module"/.test(readFileSync(manifest, 'utf8')) ? 'module' : 'other'
    else type = folder === path ? 'other' : packageTypeOf(folder)
    packageTypes.set(folder, type)
  }
  return type
}

/** TypeScript 6 changed these defaults, so they apply only if the project has an earlier version installed. */
function earlierDefaults(folder: string): Project['options'] {
  const manifest = join(folder, 'node_modules/typescript/package.json')
  if (!existsSync(manifest)) return dirname(folder) === folder ? {} : earlierDefaults(dirname(folder))
  const isEarlier = /"version"\s*:\s*"[1-5]\./.test(readFileSync(manifest, 'utf8'))
  return isEarlier ? { target: 'es5', module: 'commonjs', strict: false, esModuleInterop: false } : {}
}

function nearestProject(folder: string): Project {
  let project = byFolder.get(folder)
  if (project === undefined) {
    const file = join(folder, 'tsconfig.json')
    if (existsSync(file)) project = projectAt(file)
    else project = dirname(folder) === folder ? unconfigured : nearestProject(dirname(folder))
    byFolder.set(folder, project)
  }
  return project
}

function projectAt(configFile: string): Project {
  const project = byConfigFile.get(configFile) ?? readProject(configFile)
  byConfigFile.set(configFile, project)
  return project
}

function readProject(path: string): Project {
  const { parseTsconfig, createFilesMatcher, createPathsMatcher } = library('get-tsconfig')
  noteConsulted(path)
  const fileCache = new Map<string, string>()
  try {
    const config = parseTsconfig(path, fileCache)
    for (const [file, text] of filesIn(fileCache)) checkSyntax(file, text)
    const { target } = config.compilerOptions ?? {}
    if (target && !/^es(\d+|next)$/i.test(target)) throw new Error(`"${target}" is not a valid target`)
    const matchFile = createFilesMatcher({ path, config }, process.platform === 'linux')
    const options = { ...earlierDefaults(dirname(path)), ...config.compilerOptions }
    // The library records under a symbol which of the extended files has set `paths`.
    const [pathsKey] = Object.getOwnPropertySymbols(options)
    return {
      path,
      options,
      pathsFolder: pathsKey === undefined ? dirname(path) : (Reflect.get(options, pathsKey) as string),
      references: (config.references ?? []).map((reference) =>
        resolve(dirname(path), reference.path, reference.path.endsWith('.json') ? '' : 'tsconfig.json'),
      ),
      includes: (file) => matchFile(file) !== undefined,
      pathsOf: createPathsMatcher({ path, config }) ?? unconfigured.pathsOf,
    }
  } catch (error) {
    return { ...unconfigured, path, problem: `${path} cannot be read: ${describeThrown(error).message}` }
  } finally {
    for (const [file] of filesIn(fileCache)) if (file !== path) noteConsulted(file)
  }
}

/** Only the keys of the library's cache tell which files it has read for `extends`. */
function* filesIn(fileCache: ReadonlyMap<string, string>): Generator<[file: string, text: string]> {
  for (const [key, text] of fileCache) {
    const [, file] = /^readFileSync:(.+):utf8$/.exec(key) ?? []
    if (file !== undefined) yield [resolve(file), text]
  }
}

/** The library skips what it does not understand, such as the markers of a merge conflict. */
function checkSyntax(file: string, text: string): void {
  if (text.includes('\0')) throw new Error(`the encoding of ${file} is not UTF-8`)
  try {
    // The brackets allow a file that has only comments.
    library('json5').parse(`[${text}\n]`)
  } catch (error) {
    const { lineNumber } = error as { readonly lineNumber: number }
    throw new Error(`there is a syntax error at ${file}:${lineNumber}`, { cause: error })
  }
}
