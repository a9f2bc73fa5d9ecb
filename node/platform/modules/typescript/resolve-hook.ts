// The resolve hook for a project's own TypeScript. It finds each import as TypeScript would, decides whether the target
// is native or compiled, and puts an adapter in between if Node.js would miss a name that an ES module imports.
import { fileURLToPath, pathToFileURL } from 'node:url'
import { emptyModule, propertyAdapter, wholeJsonAdapter } from './adapters.ts'
import { unusedPrefix } from './analyze.ts'
import { compile } from './compile.ts'
import { compiledModules, nativeModules } from './module-kinds.ts'
import { nativeGraph } from './native-graph.ts'
import { isLoadedByOtherLoader, isRequire } from './other-loaders.ts'
import { emitsCommonJs, expectsCompiler, inheritProject, projectOf } from './project.ts'
import { findSource, resolveLikeTypeScript } from './resolve.ts'
import { isProjectFile, isTypeScript, readSource } from './source.ts'
import type { ResolveFnOutput, ResolveHookSync } from 'node:module'
import type { ImportedNames } from './analyze.ts'
import type { NodeResolve } from './resolve.ts'

const hasExportSyntax = new Map<string, boolean>()

export const resolveTypeScript: ResolveHookSync = (specifier, context, nextResolve) => {
  const { parentURL = '' } = context
  const isRequired = isRequire(context)
  const known = isRequired ? undefined : nativeModules.get(parentURL)?.resolved.get(specifier)
  if (known !== undefined) return known

  const resolve: NodeResolve = (one) =>
    nextResolve(isRequired && one.startsWith('file:') ? fileURLToPath(one) : one, context)
  // Libraries, and the CommonJS of a host program, may rely on a failure to resolve.
  const isFromProject =
    compiledModules.has(parentURL) || (isProjectFile(parentURL) && (!isRequired || isTypeScript(parentURL)))
  const resolved = isFromProject
    ? resolveInProject(specifier, parentURL, resolve)
    : nextResolve(specifier, context)
  const { url } = resolved
  if (compiledModules.has(parentURL)) {
    if (isTypeScript(url) || isProjectFile(url)) markCompiled(url)
  } else if (isTypeScript(url) && !nativeModules.has(url) && !compiledModules.has(url)) {
    // Node.js never adds or replaces the extension of a path.
    const needsCompiler = /^(\.|[@~]\/)/.test(specifier) && !/\.[cm]?ts([?#]|$)/.test(specifier)
    const graph =
      needsCompiler || isLoadedByOtherLoader(fileURLToPath(url))
        ? undefined
        : nativeGraph(
            resolved,
            isRequired ? undefined : (one, parent) => nextResolve(one, { parentURL: parent }),
          )
    // `nextResolve` writes its argument into the context, which other hooks share.
    if (parentURL !== '') context.parentURL = parentURL
    if (graph === undefined) markCompiled(url)
    else
      for (const [member, native] of graph)
        if (!compiledModules.has(member)) nativeModules.set(member, native)
  }
  const isPlainImport = isFromProject && !isRequired && context.importAttributes.type === undefined
  return isPlainImport
    ? adapted(resolved, compiledModules.get(parentURL)?.get(specifier), parentURL)
    : resolved
}

function markCompiled(url: string): void {
  if (nativeModules.has(url) || compiledModules.has(url)) return
  compiledModules.set(url, new Map())
  // The retry of a failed import has a query string, which `require` drops.
  const [file = url] = url.split('?')
  if (file !== url) {
    nativeModules.delete(file)
    markCompiled(file)
  }
}

function resolveInProject(specifier: string, parentUrl: string, resolve: NodeResolve): ResolveFnOutput {
  if (specifier.startsWith(unusedPrefix))
    return resolveUnused(specifier.slice(unusedPrefix.length), parentUrl, resolve)
  if (!compiledModules.has(parentUrl)) return resolveLikeTypeScript(specifier, parentUrl, resolve)
  const importer = fileURLToPath(parentUrl)
  const source = findSource(specifier, importer)
  const resolved =
    source === undefined
      ? resolveLikeTypeScript(specifier, parentUrl, resolve)
      : resolve(pathToFileURL(source).href)
  if (isTypeScript(resolved.url) && !compiledModules.has(resolved.url)) {
    const file = fileURLToPath(resolved.url)
    // A package that is imported by its name keeps its own settings, if it has any.
    if (source !== undefined || projectOf(file).path === undefined) inheritProject(file, importer)
  }
  return resolved
}

/**
 * tsc drops an import from which no value is used, unless `verbatimModuleSyntax` is set. Without a tsconfig.json, the
 * module runs if Node.js can find it.
 */
function resolveUnused(specifier: string, parentUrl: string, resolve: NodeResolve): ResolveFnOutput {
  const dropped = { url: emptyModule, format: 'module', importAttributes: {}, shortCircuit: true }
  const { path, options } = projectOf(fileURLToPath(parentUrl))
  if (options.verbatimModuleSyntax === true) return resolveInProject(specifier, parentUrl, resolve)
  try {
    return path === undefined ? resolve(specifier) : dropped
  } catch {
    return dropped
  }
}

/** @param names undefined for an `import()`, and for an importer that is not compiled */
function adapted(
  target: ResolveFnOutput,
  names: ImportedNames | undefined,
  parentUrl: string,
): ResolveFnOutput {
  const isJson = target.format === 'json'
  const readsAnyName = names === undefined ? isTypeScript(parentUrl) : names.hasNamespace === true
  const adapter =
    isJson && readsAnyName
      ? wholeJsonAdapter(target.url, names)
      : names && adapterFor(target, names, parentUrl)
  if (adapter !== undefined) return { url: adapter, format: 'module' }
  return isJson ? { ...target, importAttributes: { type: 'json' } } : target
}

function adapterFor(target: ResolveFnOutput, names: ImportedNames, parentUrl: string): string | undefined {
  const { url, format } = target
  const all = [...names.required, ...names.doubtful, ...names.members]
  const isJson = format === 'json'
  // The compiler does not read the types of Node.js, so it keeps a re-export of one of them.
  if (
    url.startsWith('node:') &&
    names.doubtful.some((name) => !(name in (process.getBuiltinModule(url) ?? {})))
  )
    return propertyAdapter({ url, isJson }, names, false)
  if (all.length === 0 || !url.startsWith('file:') || !(isJson || isCommonJs(target))) return undefined
  const unwrapsDefault =
    !isJson &&
    all.includes('default') &&
    !names.defaultMembers.includes('default') &&
    expectsCompiler(fileURLToPath(parentUrl))
  const isNeeded = unwrapsDefault || all.some((name) => name !== 'default')
  return isNeeded ? propertyAdapter({ url, isJson }, names, unwrapsDefault) : undefined
}

/** Node.js leaves the format open for a package without `type`, and decides by the file's syntax. */
function isCommonJs({ url, format }: ResolveFnOutput): boolean {
  if (format === 'commonjs' || url.endsWith('.cts')) return true
  if (compiledModules.has(url) && isTypeScript(url)) {
    const file = fileURLToPath(url)
    return emitsCommonJs(file) && compile(file, readSource(file)).format === 'commonjs'
  }
  if (typeof format === 'string' || !url.endsWith('.js')) return false
  if (!hasExportSyntax.has(url))
    hasExportSyntax.set(
      url,
      /(^|[;}])[ \t]*export(\s*[{*]|\s+(default|const|let|var|class|function|async)\b)/m.test(
        readSource(fileURLToPath(url)),
      ),
    )
  return hasExportSyntax.get(url) === false
}
