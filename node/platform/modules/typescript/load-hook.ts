// The load hook for a project's own TypeScript.
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { commonJsImport, commonJsWrapper } from './adapters.ts'
import { analyze } from './analyze.ts'
import { digestOf } from './cache.ts'
import { compile } from './compile.ts'
import { compiledModules, nativeModules } from './module-kinds.ts'
import { belongsToOtherLoader, isRequire } from './other-loaders.ts'
import { lex } from './outline.ts'
import {
  definesClassFields,
  expectsCompiler,
  inheritProject,
  packageTypeOf,
  projectOf,
  warnOfUnknownFields,
} from './project.ts'
import { isProjectFile, isTypeScript, readSource } from './source.ts'
import { findSource } from './resolve.ts'
import type { LoadFnOutput, LoadHookSync } from 'node:module'

const decoder = new TextDecoder()

export const loadTypeScript: LoadHookSync = (url, context, nextLoad) => {
  if (belongsToOtherLoader(context)) return nextLoad(url, context)
  if (!isTypeScript(url) && !isCompiledJavaScript(url))
    return withFullRequire(nextLoad(url, context), context)
  const isDeclaredCommonJs = context.format?.startsWith('commonjs') === true
  const isRequired = isRequire(context)
  const loaded = nextLoad(url, {
    format: context.format?.endsWith('-typescript') ? context.format : 'module-typescript',
  })
  // Another loader has compiled the file.
  if (loaded.format?.endsWith('typescript') !== true) return loaded
  const file = fileURLToPath(url)
  const given = loaded.source ?? readSource(file)
  const source = typeof given === 'string' ? given.replace(/^\uFEFF/, '') : decoder.decode(given)
  const native = nativeModules.get(url)?.stripped
  if (native !== undefined && native.digest === digestOf(source)) {
    if (isDeclaredCommonJs && !isRequired) return loaded
    const isScript = isRequired && lex(native.code)?.hasModuleSyntax === false
    return { format: isScript ? 'commonjs' : 'module', source: withoutDeclaredFields(file, native.code) }
  }

  const { code, format, imports, commonJsNames, hasSourceMap } = compile(file, source)
  nativeModules.delete(url)
  compiledModules.set(url, new Map(imports))
  if (hasSourceMap) enableSourceMaps(url)
  if (format === 'commonjs' || (format === 'script' && (isDeclaredCommonJs || isRequired))) {
    if (isRequired) return { format: 'commonjs', source: code }
    return { format: 'module', source: commonJsWrapper(file, commonJsExports(file, code)) }
  }
  const variables = commonJsNames.filter((name) => name !== 'module')
  // Imports are hoisted, so one at the end moves no line.
  return {
    format: 'module',
    source: variables.length === 0 ? code : `${code}\n${commonJsImport(url, variables)}`,
  }
}

/** With `allowJs`, tsc also compiles the imports, exports and JSX of JavaScript files. */
function isCompiledJavaScript(url: string): boolean {
  if (!url.endsWith('.js') || !compiledModules.has(url) || !isProjectFile(url)) return false
  const file = fileURLToPath(url)
  return projectOf(file).options.allowJs === true && lex(readSource(file))?.hasModuleSyntax !== false
}

/**
 * In JavaScript, `name!: string` sets the field to undefined, which erases what a base class has assigned. That loses
 * data in a project whose settings make it a mere declaration, so it is corrected even in a native module.
 */
function withoutDeclaredFields(file: string, code: string): string {
  if (!code.includes('class') || packageTypeOf(file) === 'module') return code
  const { options, problem } = projectOf(file)
  if (problem === undefined && (!expectsCompiler(file) || definesClassFields(options))) return code
  const corrected = analyze(code)?.codeWithoutBareFields
  if (problem === undefined) return corrected ?? code
  if (corrected !== undefined) warnOfUnknownFields(file, problem)
  return code
}

/** The names that Node.js would find in the output of tsc. */
function commonJsExports(file: string, code: string, seen = new Set([file])): string[] {
  const { exports = [], stars = [] } = lex(code) ?? {}
  const inherited = stars.flatMap((star) => {
    const ownSource = findSource(star, file)
    if (ownSource !== undefined) inheritProject(ownSource, file)
    const target = ownSource ?? module.createRequire(file).resolve(star)
    if (seen.has(target) || !/\.[cm]?[jt]sx?$/.test(target)) return []
    const source = readSource(target)
    return commonJsExports(
      target,
      target.endsWith('js') ? source : compile(target, source).code,
      seen.add(target),
    )
  })
  return [...exports, ...inherited]
}

/**
 * Once a load hook exists, these versions of Node.js give an imported CommonJS module a reduced `require`, with which
 * packages such as Express fail. Their format `commonjs-sync` selects the ordinary CommonJS loader.
 */
const hasReducedRequire = /^(24\.([789]|10)\.|24\.11\.0|25\.0\.)/.test(process.versions.node)

function withFullRequire(loaded: LoadFnOutput, context: Parameters<LoadHookSync>[1]): LoadFnOutput {
  const isAffected = hasReducedRequire && loaded.format === 'commonjs' && !isRequire(context)
  return isAffected ? { ...loaded, format: 'commonjs-sync' } : loaded
}

/** Source maps slow down loading and stack traces, so they are off until a file needs one. */
function enableSourceMaps(url: string): void {
  const { enabled, nodeModules, generatedCode } = module.getSourceMapsSupport()
  const needsPackages = nodeModules || url.includes('/node_modules/')
  if (!enabled || needsPackages !== nodeModules)
    module.setSourceMapsSupport(true, { nodeModules: needsPackages, generatedCode })
}
