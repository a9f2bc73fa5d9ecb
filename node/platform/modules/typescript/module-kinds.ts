// Records how each of a project's modules is loaded. The resolve hook decides, and the load hook follows.
//
// If Node.js can load a module with all its static imports, they are *native*, and keep the meaning that Node.js gives
// them. Otherwise they are *compiled*, and get the meaning that tsc gives them. A module is evaluated only once, so the
// first graph that reaches it decides.
import type { ImportedNames } from './analyze.ts'
import type { NativeModule } from './native-graph.ts'

/** By URL. */
export const nativeModules: Map<string, NativeModule> = new Map()

/** By URL. Once a module is loaded, the value has the names that it imports from each specifier. */
export const compiledModules: Map<string, ReadonlyMap<string, ImportedNames>> = new Map()
