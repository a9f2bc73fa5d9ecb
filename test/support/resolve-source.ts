// Preloaded into the processes and threads that tests start, to shorten their start. It skips the checks that Node.js makes
// for each of the thousands of relative imports in the source. With `?build`, the `troupe` command runs from dist/ instead.
import { existsSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { ResolveHookSync } from 'node:module'

const root = new URL('../../', import.meta.url).href
const source = /^(actors|node|runtime|scenarios|supervisors|transports)\//
const library = /^((index|troupe)\.ts$|(actors|node|runtime|supervisors|transports)\/)/
/** A scenario that runs from the source gives this module to its nodes, which may run from the build. */
const nodeEntry = 'scenarios/chaos/app/node-entry.ts'

const pathOf = (url: string): string => (url.startsWith(root) ? url.slice(root.length) : '')

const toSource: ResolveHookSync = (specifier, context, nextResolve) => {
  const { parentURL = '' } = context
  return /^\.\.?\/.*\.ts$/.test(specifier) && source.test(pathOf(parentURL))
    ? { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true }
    : nextResolve(specifier, context)
}

const toBuild: ResolveHookSync = (specifier, context, nextResolve) => {
  const resolved = nextResolve(specifier, context)
  const path = pathOf(resolved.url)
  if (!library.test(path) && path !== nodeEntry) return resolved
  const url = `${root}dist/${path.replace(/\.ts$/, '.js')}`
  // The source would be a second copy of the runtime, whose classes the first does not recognize.
  if (!existsSync(new URL(url)))
    throw new Error(`The build has no entry for ${path}; import "troupe" instead`)
  return { url, format: 'module', shortCircuit: true }
}

// Threads inherit the choice of their process.
const usesBuild = 'troupe.test.uses-build'
if (import.meta.url.endsWith('?build') && process.argv[1] === fileURLToPath(`${root}troupe.ts`))
  setEnvironmentData(usesBuild, true)
registerHooks({ resolve: getEnvironmentData(usesBuild) === true ? toBuild : toSource })
