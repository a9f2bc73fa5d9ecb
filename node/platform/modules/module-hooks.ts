// Module hooks that resolve `troupe` to the running instance, wherever the importing file is, and load TypeScript.
import module from 'node:module'
import { familyModule } from './families.ts'
import { noteLoading, resetCompiler } from './typescript/compile.ts'
import { loadTypeScript } from './typescript/load-hook.ts'
import { compiledModules } from './typescript/module-kinds.ts'
import { belongsToOtherLoader, isRequire } from './typescript/other-loaders.ts'
import { resolveTypeScript } from './typescript/resolve-hook.ts'
import { isTypeScript } from './typescript/source.ts'
import { noteResolved, pinLateImport } from './pinned-code.ts'
import type { ModuleHooks, ResolveHookSync } from 'node:module'

// Sources and build have the same layout and differ only in the extension.
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
const ownFolder = new URL('../../../', import.meta.url).href
const ownModules: ReadonlyMap<string, string> = new Map([
  ['troupe', new URL(`../../../index.${extension}`, import.meta.url).href],
  ['troupe/testing', new URL(`../../../scenarios/testing/index.${extension}`, import.meta.url).href],
  ['troupe/chaos', new URL(`../../../scenarios/chaos/index.${extension}`, import.meta.url).href],
  ['troupe/client', new URL(`../../client/index.${extension}`, import.meta.url).href],
  ['troupe/tables', new URL(`../tables/index.${extension}`, import.meta.url).href],
])

/** The URL of `troupe` or `troupe/NAME` in this instance. */
export function ownModule(specifier: string): string | undefined {
  const family = specifier.startsWith('troupe/') ? specifier.slice('troupe/'.length) : ''
  return ownModules.get(specifier) ?? familyModule(family)
}

let isRegistered = false
let importsInProgress = 0
/** A load hook slows down every import of the process, so it is registered only while files need it. */
let loadHook: ModuleHooks | undefined

/**
 * Resolves `troupe` and `troupe/NAME` to this instance, since definitions from another copy would not be
 * recognized, and makes ordinary TypeScript loadable. Idempotent.
 */
export function registerModuleHooks(): void {
  if (isRegistered) return
  isRegistered = true
  try {
    module.registerHooks({ resolve })
  } catch (error) {
    // Jest refuses hooks. It resolves and compiles the modules of a test itself.
    if (!String(error).includes('Jest')) throw error
  }
}

/** Imports a user's module, and returns its exports whether it is an ES module or is compiled to CommonJS. */
export async function importUserModule(url: string): Promise<Record<string, unknown>> {
  registerModuleHooks()
  importsInProgress++
  try {
    const exported = (await import(url)) as Record<string, unknown>
    const whole = exported['module.exports'] as Record<string, unknown> | undefined
    return whole?.['__esModule'] === true ? { ...whole } : { ...whole, ...exported }
  } finally {
    resetCompiler()
    if (--importsInProgress === 0 && compiledModules.size === 0) {
      loadHook?.deregister()
      loadHook = undefined
    }
  }
}

const resolve: ResolveHookSync = (specifier, context, nextResolve) => {
  // Troupe loads parts of itself late, such as the commands, and no actor is to blame for that time.
  if (context.parentURL?.startsWith(ownFolder) === true) noteLoading()
  const isDelegated = belongsToOtherLoader(context)
  const resolveOwn: typeof nextResolve = (one, itsContext) => {
    const url = ownModule(one)
    if (url === undefined) return nextResolve(one, itsContext)
    // The entry for `require` keeps the other loader from making a second copy; see scripts/bundle.ts.
    return { url: isDelegated && isRequire(context) ? url.replace(/\.js$/, '.cjs') : url }
  }
  const resolved = isDelegated
    ? resolveOwn(specifier, context)
    : resolveTypeScript(specifier, context, resolveOwn)
  if (!isDelegated && pinLateImport(context.parentURL, resolved.url) && loadHook !== undefined) {
    loadHook.deregister()
    loadHook = module.registerHooks({ load: loadTypeScript })
  }
  if (!isDelegated && isTypeScript(resolved.url)) loadHook ??= module.registerHooks({ load: loadTypeScript })
  noteResolved(specifier, context.parentURL, resolved.url)
  return { ...resolved, shortCircuit: true }
}
