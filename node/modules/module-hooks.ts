// Module hooks that resolve `troupe` to the running instance, wherever the importing file is, and load TypeScript.
import module from 'node:module'
import { familyModule } from './families.ts'
import { loadTypeScript, needsCompiling, resolveTypeScript } from './typescript/hooks.ts'
import type { ModuleHooks } from 'node:module'

// Sources and build have the same layout and differ only in the extension.
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
const ownModules: ReadonlyMap<string, string> = new Map([
  ['troupe', new URL(`../../index.${extension}`, import.meta.url).href],
  ['troupe/testing', new URL(`../../scenarios/testing/index.${extension}`, import.meta.url).href],
  ['troupe/chaos', new URL(`../../scenarios/chaos/index.${extension}`, import.meta.url).href],
  ['troupe/client', new URL(`../client/index.${extension}`, import.meta.url).href],
])

/** The URL of `troupe` or `troupe/NAME` in this instance. */
export function ownModule(specifier: string): string | undefined {
  const family = specifier.startsWith('troupe/') ? specifier.slice('troupe/'.length) : ''
  return ownModules.get(specifier) ?? familyModule(family)
}

let isRegistered = false
/** A load hook slows down every import of the process, so it is registered with the first file that needs it. */
let loadHook: ModuleHooks | undefined

/**
 * Resolves `troupe` and `troupe/NAME` to this instance, since definitions from another copy would not be
 * recognized, and makes ordinary TypeScript loadable. Idempotent.
 */
export function registerModuleHooks(): void {
  if (isRegistered) return
  isRegistered = true
  // A program that runs under tsx or ts-node has imported its files already, and must get the same instances.
  const hasOtherLoader = '.ts' in module.createRequire(import.meta.url).extensions
  module.registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolveOwn: typeof nextResolve = (one, itsContext) => {
        const url = ownModule(one)
        return url === undefined ? nextResolve(one, itsContext) : { url }
      }
      const resolved = hasOtherLoader
        ? resolveOwn(specifier, context)
        : resolveTypeScript(specifier, context, resolveOwn)
      if (!hasOtherLoader && needsCompiling(resolved.url))
        loadHook ??= module.registerHooks({ load: loadTypeScript })
      return { ...resolved, shortCircuit: true }
    },
  })
}
