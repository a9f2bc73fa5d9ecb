// Finds the compiler settings that apply to a file.
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { describeThrown } from '../../../runtime/thrown.ts'
import { noteConsulted } from './consulted-files.ts'
import { library } from './libraries.ts'
import type { TsConfigJson } from 'get-tsconfig'

export interface Project {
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
const byFolder = new Map<string, Project>()
const byConfigFile = new Map<string, Project>()

/** Uses the nearest tsconfig.json, or the project that it refers to for this file, as in Vite's templates. */
export function projectOf(file: string): Project {
  const nearest = nearestProject(dirname(file))
  if (nearest.references.length === 0 || nearest.includes(file)) return nearest
  return nearest.references.map(projectAt).find((project) => project.includes(file)) ?? nearest
}

/**
 * Whether the file is written for a compiler or bundler, and not for Node.js itself. The two differ in what an unused
 * import and the default import of a CommonJS module mean.
 */
export function expectsCompiler(file: string): boolean {
  if (isInModulePackage(dirname(file))) return false
  const { options } = projectOf(file)
  const isForNode = [
    options.allowImportingTsExtensions,
    options.erasableSyntaxOnly,
    options.verbatimModuleSyntax,
  ].includes(true)
  return options.module !== undefined && !isForNode
}

/** The value of `useDefineForClassFields`, whose default depends on the target. */
export function definesClassFields(options: Project['options']): boolean {
  return options.useDefineForClassFields ?? !/^es([356]|201\d|202[01])$/i.test(options.target ?? '')
}

/** Without its settings, a deployed class may behave differently than it did in development. Warns once per project. */
export function warnOfUnknownFields(file: string, isTransformed: boolean): void {
  if (!isTransformed && isInModulePackage(dirname(file))) return
  const { problem } = projectOf(file)
  if (problem === undefined || reportedProblems.has(problem)) return
  reportedProblems.add(problem)
  process.emitWarning(
    `Class fields without an initializer, as in ${file}, are set to undefined, because ${problem}`,
  )
}

/** Makes the next load read the settings again, because the user may correct them after a failure. */
export function forgetProjects(): void {
  byFolder.clear()
  byConfigFile.clear()
}

function isInModulePackage(folder: string): boolean {
  const manifest = join(folder, 'package.json')
  if (existsSync(manifest)) return /"type"\s*:\s*"module"/.test(readFileSync(manifest, 'utf8'))
  return dirname(folder) !== folder && isInModulePackage(dirname(folder))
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
    const matchFile = createFilesMatcher({ path, config }, process.platform === 'linux')
    return {
      options: config.compilerOptions ?? {},
      references: (config.references ?? []).map((reference) =>
        resolve(dirname(path), reference.path, reference.path.endsWith('.json') ? '' : 'tsconfig.json'),
      ),
      includes: (file) => matchFile(file) !== undefined,
      pathsOf: createPathsMatcher({ path, config }) ?? unconfigured.pathsOf,
    }
  } catch (error) {
    return { ...unconfigured, problem: `${path} cannot be read: ${describeThrown(error).message}` }
  } finally {
    // Only the keys of the library's cache tell which files it has read for `extends`.
    for (const key of fileCache.keys()) {
      const [, file] = /^readFileSync:(.+):utf8$/.exec(key) ?? []
      if (file !== undefined && resolve(file) !== path) noteConsulted(resolve(file))
    }
  }
}
