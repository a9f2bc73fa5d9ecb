// Decides, without running anything, whether Node.js can load a module and all of its static imports by itself.
import { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { analyze } from './analyze.ts'
import { fileStamp, readCache, writeCache } from './cache.ts'
import { outlineOf } from './outline.ts'
import { expectsCompiler } from './project.ts'
import { isProjectFile, isTypeScript } from './source.ts'
import type { ResolveFnOutput } from 'node:module'
import type { Outline, StaticImport } from './outline.ts'

export interface NativeModule {
  readonly stripped: Outline['stripped']
  /** By specifier, so that loading does not resolve the imports a second time. */
  readonly resolved: Map<string, ResolveFnOutput>
}

type Resolve = (specifier: string, parentUrl: string) => ResolveFnOutput
type StoredOutlines = Record<string, { readonly stamp: string; readonly outline: Outline | undefined }>

/**
 * The project's modules in the graph, by URL, or undefined if the graph needs a compiler.
 * @param resolve the resolution of Node.js for `import`; without it, only the root is examined
 */
export function nativeGraph(root: ResolveFnOutput, resolve?: Resolve): Map<string, NativeModule> | undefined {
  const outlines = new Outlines(root.url)
  try {
    return walk(root, outlines, resolve)
  } catch {
    // An import does not resolve. If TypeScript cannot resolve it either, loading reports that.
    return undefined
  } finally {
    outlines.save()
  }
}

function walk(
  root: ResolveFnOutput,
  outlines: Outlines,
  resolve?: Resolve,
): Map<string, NativeModule> | undefined {
  const modules = new Map<string, NativeModule>()
  const formats = new Map([[root.url, root.format]])
  for (const [url, format] of formats) {
    const outline = outlines.of(url)
    if (outline === undefined || !isProjectFile(url)) return undefined
    if (outline.hasModuleSyntax && format?.startsWith('commonjs') === true) return undefined
    const resolved = new Map<string, ResolveFnOutput>()
    modules.set(url, { stripped: outline.stripped, resolved })
    if (resolve === undefined) break
    for (const one of outline.imports) {
      const target = resolve(one.specifier, url)
      if (one.hasAttributes) continue
      if (target.format === 'json' || !links(url, one, target.url, { outlines, resolve })) return undefined
      resolved.set(one.specifier, target)
      if (isTypeScript(target.url) || (isProjectFile(target.url) && target.url.endsWith('js')))
        formats.set(target.url, target.format)
    }
  }
  return modules
}

interface Lookup {
  readonly outlines: Outlines
  readonly resolve: Resolve
}

/** Whether Node.js finds in the target everything that the importer takes from it. */
function links(
  importer: string,
  { specifier, names }: StaticImport,
  target: string,
  lookup: Lookup,
): boolean {
  const has = (name: string): boolean => name === '*' || hasExport(target, name, lookup)
  if (!names.every(has)) return false
  const code = lookup.outlines.of(importer)?.stripped?.code
  const isWhole = names.includes('*') || names.includes('default')
  if (!isWhole || code === undefined || lookup.outlines.of(target)?.hasModuleSyntax !== false) return true

  // A whole CommonJS module always links. Only its use shows whether the importer was written for Node.js.
  const isForCompiler = expectsCompiler(fileURLToPath(importer))
  if (!names.includes('*') && !(isForCompiler && has('__esModule'))) return true
  const used = new Map(analyze(code)?.imports).get(specifier)
  const members = (names.includes('*') ? used?.members : used?.defaultMembers) ?? []
  return members.length === 0 ? !isForCompiler : members.includes('default') || members.every(has)
}

function hasExport(start: string, name: string, { outlines, resolve }: Lookup): boolean {
  const urls = new Set([start])
  for (const url of urls) {
    if (url.startsWith('node:')) {
      if (name === 'default' || name in (process.getBuiltinModule(url) ?? {})) return true
      continue
    }
    const outline = outlines.of(url)
    // Other kinds of modules, such as WebAssembly, are left to Node.js.
    if (outline === undefined || outline.exports.includes(name)) return true
    // CommonJS always has these two. A TypeScript file that has only types is not CommonJS.
    if (name === 'default' || name === 'module.exports')
      return !outline.hasModuleSyntax && outline.stripped?.code.includes('exports') !== false
    for (const star of outline.stars) {
      const next = outline.hasModuleSyntax ? resolve(star, url).url : requiredScript(star, url)
      if (next !== undefined) urls.add(next)
    }
  }
  return false
}

/** Like Node.js, ignores a CommonJS re-export that is missing or is not JavaScript. */
function requiredScript(specifier: string, parentUrl: string): string | undefined {
  try {
    const file = createRequire(parentUrl).resolve(specifier)
    return /\.c?js$/.test(file) ? pathToFileURL(file).href : undefined
  } catch {
    return undefined
  }
}

/** The outlines of one graph. They share a cache entry, because a file for each costs as much as it saves. */
class Outlines {
  readonly #key: string
  readonly #stored: StoredOutlines
  readonly #current: StoredOutlines = {}

  constructor(rootUrl: string) {
    this.#key = `outlines ${rootUrl}`
    this.#stored = (readCache(this.#key) ?? {}) as StoredOutlines
  }

  of(url: string): Outline | undefined {
    if (url in this.#current || !/^file:[^?#]*\.[cm]?[jt]sx?([?#]|$)/.test(url))
      return this.#current[url]?.outline
    const file = fileURLToPath(url)
    const stamp = fileStamp(file)
    const stored = this.#stored[url]
    const entry = stored?.stamp === stamp ? stored : { stamp, outline: outlineOf(file) }
    this.#current[url] = entry
    return entry.outline
  }

  save(): void {
    if (Object.entries(this.#current).some(([url, entry]) => entry !== this.#stored[url]))
      writeCache(this.#key, this.#current)
  }
}
