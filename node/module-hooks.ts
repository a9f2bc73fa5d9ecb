// Module hooks that resolve `troupe` to the running instance, wherever the importing file is.
import { registerHooks } from 'node:module'

// Sources and build have the same layout and differ only in the extension.
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
const ownModules: ReadonlyMap<string, string> = new Map([
  ['troupe', new URL(`../index.${extension}`, import.meta.url).href],
  ['troupe/testing', new URL(`../scenarios/testing/index.${extension}`, import.meta.url).href],
])

let isRegistered = false

/**
 * Resolves `troupe` and `troupe/testing` to this instance, since definitions from another copy would not be
 * recognized. Treats TypeScript files as ESM even without a package.json. Idempotent.
 */
export function resolveOwnName(): void {
  if (isRegistered) return
  isRegistered = true
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const own = ownModules.get(specifier)
      if (own !== undefined) return { url: own, shortCircuit: true }
      const resolved = nextResolve(specifier, context)
      const isUndecided = resolved.format === undefined || resolved.format === null
      return isUndecided && /\.ts(?:\?|$)/.test(resolved.url)
        ? { ...resolved, format: 'module-typescript' }
        : resolved
    },
  })
}
