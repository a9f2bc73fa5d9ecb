// Loads the parsers on first use. Module hooks are synchronous, and a start from the cache needs no parser.
import { createRequire } from 'node:module'
import type * as Swc from '@swc/wasm'
import type * as Acorn from 'acorn'
import type * as AcornWalk from 'acorn-walk'
import type * as GetTsconfig from 'get-tsconfig'

interface Libraries {
  '@swc/wasm': typeof Swc
  acorn: typeof Acorn
  'acorn-walk': typeof AcornWalk
  'get-tsconfig': typeof GetTsconfig
}

const loaded: Partial<Libraries> = {}

export function library<N extends keyof Libraries>(name: N): Libraries[N] {
  // The build has its own copy of SWC; see scripts/pack-swc.ts.
  const specifier = name === '@swc/wasm' && import.meta.url.endsWith('.js') ? './swc.cjs' : name
  return (loaded[name] ??= createRequire(import.meta.url)(specifier) as Libraries[N])
}
