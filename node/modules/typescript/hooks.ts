// The resolve and load hooks for a project's own TypeScript.
//
// `load` compiles a file and remembers which names it imports. `resolve` then finds each import as TypeScript would, and
// puts an adapter in between if Node.js would miss one of those names.
import { readFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { commonJsImport, emptyModule, propertyAdapter, typeAdapter, wholeJsonAdapter } from './adapters.ts'
import { unusedPrefix } from './analyze.ts'
import { compile } from './compile.ts'
import { belongsToOtherLoader, isRequire } from './other-loaders.ts'
import { definesClassFields, expectsCompiler, projectOf, warnOfUnknownFields } from './project.ts'
import { isRelative, resolveLikeTypeScript } from './resolve.ts'
import type { LoadFnOutput, LoadHookSync, ResolveFnOutput, ResolveHookSync } from 'node:module'
import type { ImportedNames } from './analyze.ts'
import type { NodeResolve } from './resolve.ts'

type ResolverFor = (parentUrl: string) => NodeResolve

const ownFolder = new URL('../../../', import.meta.url).href
/** By the URL of each compiled module, and then by specifier. */
const importsOf = new Map<string, ReadonlyMap<string, ImportedNames>>()
const hasExportSyntax = new Map<string, boolean>()

export function needsCompiling(url: string): boolean {
  return /^file:[^?#]*\.([cm]?ts|[jt]sx)([?#]|$)/.test(url) && !url.startsWith(ownFolder)
}

export const loadTypeScript: LoadHookSync = (url, context, nextLoad) => {
  if (belongsToOtherLoader(context)) return nextLoad(url, context)
  if (!needsCompiling(url)) return withFullRequire(nextLoad(url, context), context)
  const isDeclaredCommonJs = context.format?.startsWith('commonjs') === true
  const isRequired = isRequire(context)
  const loaded = nextLoad(url, {
    format: context.format?.endsWith('-typescript') ? context.format : 'module-typescript',
  })
  // Another loader has compiled the file.
  if (loaded.format?.endsWith('typescript') !== true) return loaded
  const file = fileURLToPath(url)
  const source = loaded.source ?? readFileSync(file)
  const compiled = compile(file, typeof source === 'string' ? source : new TextDecoder().decode(source))
  if (compiled === undefined) return loaded
  importsOf.set(url, new Map(compiled.imports))
  const isTransformed = compiled.settings !== undefined
  if (isTransformed) enableSourceMaps(url)
  // In JavaScript, `name!: string` sets the field to undefined, which erases what a base class has assigned.
  const { codeWithoutBareFields, commonJsNames } = compiled
  if (codeWithoutBareFields !== undefined) warnOfUnknownFields(file, isTransformed)
  const dropsFields =
    codeWithoutBareFields !== undefined &&
    !isTransformed &&
    expectsCompiler(file) &&
    !definesClassFields(projectOf(file).options)
  const code = dropsFields ? codeWithoutBareFields : compiled.code
  if (!compiled.hasModuleSyntax && (isDeclaredCommonJs || isRequired))
    return isTransformed || isRequired || dropsFields ? { format: 'commonjs', source: code } : loaded
  // Imports are hoisted, so one at the end moves no line.
  return {
    format: 'module',
    source: commonJsNames.length === 0 ? code : `${code}\n${commonJsImport(url, commonJsNames)}`,
  }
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

export const resolveTypeScript: ResolveHookSync = (specifier, context, nextResolve) => {
  const { parentURL = '' } = context
  // Libraries, and the CommonJS of a host program, may rely on a failure to resolve.
  const isProjectImport = isProjectFile(parentURL) && !isRequire(context)
  if (!importsOf.has(parentURL) && !isProjectImport) return nextResolve(specifier, context)
  if (isRequire(context))
    return resolveLikeTypeScript(specifier, parentURL, (one) =>
      nextResolve(one.startsWith('file:') ? fileURLToPath(one) : one, context),
    )

  const resolverFor: ResolverFor = (parent) => (one) => nextResolve(one, { parentURL: parent })
  const resolved = specifier.startsWith(unusedPrefix)
    ? resolveUnused(specifier.slice(unusedPrefix.length), parentURL, resolverFor(parentURL))
    : resolveLikeTypeScript(specifier, parentURL, resolverFor(parentURL))
  const names = importsOf.get(parentURL)?.get(specifier)
  const isPlainImport = context.importAttributes.type === undefined
  // A compiled module has no names for the target of an `import()`.
  const readsAnyName = names === undefined ? importsOf.has(parentURL) : names.hasNamespace === true
  if (resolved.format === 'json' && isPlainImport && readsAnyName)
    return { url: wholeJsonAdapter(resolved.url, names), format: 'module' }
  const adapter = names && isPlainImport ? adapterFor(resolved, names, parentURL, resolverFor) : undefined
  if (adapter !== undefined) return { url: adapter, format: 'module' }
  return resolved.format === 'json' && isPlainImport
    ? { ...resolved, importAttributes: { type: 'json' } }
    : resolved
}

function isProjectFile(url: string): boolean {
  return url.startsWith('file:') && !url.startsWith(ownFolder) && !url.includes('/node_modules/')
}

/** Node.js runs a module from which only types are imported, and TypeScript does not. It runs if Node.js can find it. */
function resolveUnused(specifier: string, parentUrl: string, resolve: NodeResolve): ResolveFnOutput {
  const dropped = { url: emptyModule, format: 'module', importAttributes: {}, shortCircuit: true }
  if (!isRelative(specifier) && expectsCompiler(fileURLToPath(parentUrl))) return dropped
  try {
    return resolve(specifier)
  } catch {
    return dropped
  }
}

function adapterFor(
  target: ResolveFnOutput,
  names: ImportedNames,
  parentUrl: string,
  resolverFor: ResolverFor,
): string | undefined {
  const { url, format } = target
  const all = [...names.required, ...names.doubtful, ...names.members]
  if (all.length === 0 || !url.startsWith('file:')) return undefined
  const isJson = format === 'json'
  if (isJson || isCommonJs(target)) {
    const unwrapsDefault =
      !isJson && all.includes('default') && !names.unwrapsDefault && expectsCompiler(fileURLToPath(parentUrl))
    const isNeeded = unwrapsDefault || all.some((name) => name !== 'default')
    return isNeeded ? propertyAdapter({ url, isJson }, names, unwrapsDefault) : undefined
  }
  if (names.doubtful.length === 0) return undefined
  const { values, types } = exportsOf(url, resolverFor)
  const missing = [...new Set(names.doubtful)].filter((name) => types.has(name) && !values.has(name))
  return missing.length === 0 ? undefined : typeAdapter(url, missing, all.includes('default'))
}

/** Node.js leaves the format open for a package without `type`, and decides by the file's syntax. */
function isCommonJs({ url, format }: ResolveFnOutput): boolean {
  if (format === 'commonjs' || url.endsWith('.cts')) return true
  if (typeof format === 'string' || !url.endsWith('.js')) return false
  if (!hasExportSyntax.has(url))
    hasExportSyntax.set(
      url,
      /(^|[;}])[ \t]*export(\s*[{*]|\s+(default|const|let|var|class|function|async)\b)/m.test(
        readFileSync(new URL(url), 'utf8'),
      ),
    )
  return hasExportSyntax.get(url) === false
}

/** Follows `export * from` through TypeScript files. */
function exportsOf(start: string, resolverFor: ResolverFor): { values: Set<string>; types: Set<string> } {
  const [values, types, urls] = [new Set<string>(), new Set<string>(), new Set([start])]
  for (const url of urls) {
    const compiled = needsCompiling(url)
      ? compile(fileURLToPath(url), new TextDecoder().decode(readFileSync(new URL(url))))
      : undefined
    if (compiled === undefined) continue
    for (const name of compiled.exports) values.add(name)
    for (const name of compiled.types) types.add(name)
    for (const star of compiled.stars) urls.add(resolveLikeTypeScript(star, url, resolverFor(url)).url)
  }
  return { values, types }
}

/** Source maps slow down loading and stack traces, so they are off until a file needs one. */
function enableSourceMaps(url: string): void {
  const { enabled, nodeModules, generatedCode } = module.getSourceMapsSupport()
  const needsPackages = nodeModules || url.includes('/node_modules/')
  if (!enabled || needsPackages !== nodeModules)
    module.setSourceMapsSupport(true, { nodeModules: needsPackages, generatedCode })
}
