// Lists what a file imports and exports as Node.js sees it. It uses lexers, because parsing every file would double the
// time that an app takes to load.
import { analyze, parse } from './analyze.ts'
import { digestOf } from './cache.ts'
import { library } from './libraries.ts'
import { readSource, stripTypes } from './source.ts'

export interface StaticImport {
  readonly specifier: string
  /** `default` stands for a default import, and `*` for `import * as`. */
  readonly names: readonly string[]
  readonly hasAttributes: boolean
}

export interface Outline {
  readonly hasModuleSyntax: boolean
  readonly imports: readonly StaticImport[]
  readonly exports: readonly string[]
  /** The specifiers of `export * from`, or of its equivalent in CommonJS. */
  readonly stars: readonly string[]
  /** Whether an import, even a dynamic one, has a path that only a compiler or bundler resolves. */
  readonly importsWithoutExtension?: boolean
  /** For TypeScript, the code without types, and a digest of the source. */
  readonly stripped?: { readonly code: string; readonly digest: string }
}

/** Signs of what survives stripping and then fails: decorators, CommonJS variables, and the export of a local type. */
const needsParsing =
  /@(?<!['"`\w]@|\* @)(?!link\b)|\baccessor\s|\brequire[(.]|__(?:dir|file)name|module\.exports|export\s*\{[^}]*\}(?!\s*from)/
const comments = /\/\*[^]*?\*\/|\/\/.*/g

/** Undefined if Node.js cannot run the file. */
export function outlineOf(file: string): Outline | undefined {
  const source = readSource(file)
  if (!/\.([cm]?ts|[jt]sx)$/.test(file)) return lex(source)
  const code = stripTypes(file, source)
  const outline = code === undefined ? undefined : lex(code)
  if (code === undefined || outline === undefined) return undefined
  if (outline.importsWithoutExtension === true) return undefined
  if (needsParsing.test(code)) {
    const analysis = analyze(code)
    if (analysis === undefined || (outline.hasModuleSyntax && analysis.commonJsNames.length > 0))
      return undefined
  }
  return { ...outline, stripped: { code, digest: digestOf(source) } }
}

/** Undefined if the code is not JavaScript. */
export function lex(code: string): Outline | undefined {
  return tryLexing(code) ?? tryLexing(withSimpleImports(code))
}

/**
 * The lexer fails at a quotation mark inside `import a, { b }`, as in a comment. This gives each imported name a
 * statement of its own.
 */
function withSimpleImports(code: string): string {
  const statements = parse(code)?.body.flatMap((node) => {
    if (node.type !== 'ImportDeclaration') return [code.slice(node.start, node.end)]
    if (node.specifiers.length === 0) return [`import ${code.slice(node.source.start, node.end)}`]
    return node.specifiers.map(({ type, start, end }) => {
      const name = code.slice(start, end)
      return `import ${type === 'ImportSpecifier' ? `{ ${name} }` : name} from ${code.slice(node.source.start, node.end)}`
    })
  })
  return statements?.join(';\n') ?? code
}

function tryLexing(code: string): Outline | undefined {
  const lexer = library('es-module-lexer')
  lexer.initSync()
  try {
    const [found, exported, , hasModuleSyntax] = lexer.parse(code)
    if (!hasModuleSyntax) {
      const { exports, reexports } = library('cjs-module-lexer').parse(code)
      return { hasModuleSyntax, imports: [], exports, stars: reexports }
    }
    const imports: StaticImport[] = []
    const stars: string[] = []
    for (const { n: specifier, d: dynamicStart, a: attributesStart, ss: start, s: specifierStart } of found) {
      if (specifier === undefined || dynamicStart !== -1) continue
      // Two quotation marks in a comment are mistaken for the specifier.
      if (
        /\/[/*]/.test(code.slice(start, specifierStart)) &&
        !/from\s*.$/.test(code.slice(start, specifierStart))
      )
        return undefined
      const head = code.slice(start, specifierStart - 1).replaceAll(comments, ' ')
      const clause = head.replaceAll(/^(import|export)|from\s*$/g, '').trim()
      if (clause === '*') stars.push(specifier)
      imports.push({ specifier, names: namesIn(clause), hasAttributes: attributesStart !== -1 })
    }
    const importsWithoutExtension = found.some(
      ({ n = '' }) => n.startsWith('.') && !/\.([cm]?[jt]s|json|wasm|node)([?#]|$)/.test(n),
    )
    return { hasModuleSyntax, imports, exports: exported.map(({ n }) => n), stars, importsWithoutExtension }
  } catch {
    return undefined
  }
}

/** For example, `a, { b as c }` imports `default` and `b`. */
function namesIn(clause: string): string[] {
  const [outside = '', inside = ''] = clause.split(/[{}]/)
  const names = Array.from(
    inside.matchAll(/(?:^|,)\s*(?:(['"])(.*?)\1|([^\s,]+))/g),
    (match) => match[2] ?? match[3] ?? '',
  )
  if (/^[^*]/.test(outside)) names.push('default')
  if (/\*\s*as\b/.test(outside)) names.push('*')
  return names
}
