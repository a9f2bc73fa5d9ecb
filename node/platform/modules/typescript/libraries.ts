// Loads the parsers on first use. Module hooks are synchronous, and a start from the cache needs no parser.
import { createRequire } from 'node:module'
import type * as Acorn from 'acorn'
import type * as AcornWalk from 'acorn-walk'
import type * as CommonJsLexer from 'cjs-module-lexer'
import type * as ModuleLexer from 'es-module-lexer'
import type * as GetTsconfig from 'get-tsconfig'
import type * as Json5 from 'json5'
import type * as TypeScript from 'typescript-api'

interface Libraries {
  acorn: typeof Acorn
  'acorn-walk': typeof AcornWalk
  'cjs-module-lexer': typeof CommonJsLexer
  'es-module-lexer': typeof ModuleLexer
  'get-tsconfig': typeof GetTsconfig
  json5: typeof Json5
  /** TypeScript 6, whose compiler is JavaScript and so runs inside a hook on every system. */
  'typescript-api': typeof TypeScript
}

const loaded: Partial<Libraries> = {}

export function library<N extends keyof Libraries>(name: N): Libraries[N] {
  // The build has its own copy of the compiler; see scripts/pack-compiler.ts.
  const specifier =
    name === 'typescript-api' && import.meta.url.endsWith('.js') ? './compiler/typescript.cjs' : name
  return (loaded[name] ??= createRequire(import.meta.url)(specifier) as Libraries[N])
}
