// Reads what a module imports, once its types are gone, and removes the imports of types.
import { library } from './libraries.ts'
import type { AnyNode, Identifier, ImportDeclaration, Literal, Node, Program } from 'acorn'

/** Marks a specifier from which nothing is used. The resolver decides whether that module runs. */
export const unusedPrefix = 'troupe-unused:'

/** What a module takes from one other module. */
export interface ImportedNames {
  /** Used as values, so they must exist. */
  readonly required: string[]
  /** Only exported again or tested with `typeof`, as decorator metadata does. These may be types. */
  readonly doubtful: string[]
  /** Read from `import * as`. */
  readonly members: string[]
  /** Whether there is an `import * as` or an `import()`, through which any name may be read. */
  hasNamespace?: boolean
  /** Read from the default import. */
  readonly defaultMembers: string[]
}

export interface Analysis {
  readonly code: string
  /** The given code without its class fields that have no initializer. Present only if it has such fields. */
  readonly codeWithoutBareFields?: string
  readonly hasModuleSyntax: boolean
  readonly imports: readonly (readonly [specifier: string, names: ImportedNames])[]
  /** Whether the meaning of a class field depends on `useDefineForClassFields`. */
  readonly hasAmbiguousFields: boolean
  /** Whether an import is exported again or shadowed, so that only the compiler can tell if it is used as a value. */
  readonly hasAmbiguousImports: boolean
  /** The CommonJS variables, such as `__dirname`, that it uses without declaring or testing them. */
  readonly commonJsNames: readonly string[]
}

/** Identifiers by how they occur. Scopes are ignored. */
interface Uses {
  readonly read: Set<string>
  readonly tested: Set<string>
  readonly exported: Set<string>
  readonly declared: Set<string>
  readonly members: Map<string, Set<string>>
  /** The specifiers of `import()`. */
  readonly dynamicImports: Set<string>
  /** Public class fields without an initializer. */
  readonly bareFields: Node[]
  /** Whether a class with `extends` has public fields. */
  hasDerivedFields: boolean
}

/** The returned code has the same lines and the same text for every function. Undefined if it is not JavaScript. */
export function analyze(code: string): Analysis | undefined {
  const program = parse(code)
  if (program === undefined) return undefined
  const uses = usesIn(program)
  const imports = new Map<string, ImportedNames>()
  const namesFrom = (source: Literal): ImportedNames => {
    const names = imports.get(nameOf(source)) ?? {
      required: [],
      doubtful: [],
      members: [],
      defaultMembers: [],
    }
    imports.set(nameOf(source), names)
    return names
  }
  const declarations = program.body.filter((node) => node.type === 'ImportDeclaration')
  for (const node of declarations) recordImport(node, uses, namesFrom(node.source))
  const imported = declarations.flatMap(({ specifiers }) => specifiers.map(({ local }) => local.name))
  let hasAmbiguousImports = imported.some((name) => uses.exported.has(name) || uses.declared.has(name))
  for (const node of program.body) {
    if (node.type !== 'ExportNamedDeclaration' || !node.source) continue
    namesFrom(node.source).doubtful.push(...node.specifiers.map(({ local }) => nameOf(local)))
    hasAmbiguousImports = true
  }
  for (const [specifier, names] of imports) if (uses.dynamicImports.has(specifier)) names.hasNamespace = true
  const isFree = (name: string): boolean =>
    uses.read.has(name) && !uses.tested.has(name) && !imported.includes(name) && !uses.declared.has(name)
  return {
    // Going backwards keeps the positions of the remaining statements valid.
    code: declarations.reduceRight((edited, node) => withoutUnusedNames(edited, node, uses), code),
    ...(uses.bareFields.length > 0 && { codeWithoutBareFields: uses.bareFields.reduce(withoutField, code) }),
    hasModuleSyntax: program.body.some(({ type }) => /^(Import|Export)/.test(type)),
    imports: [...imports],
    hasAmbiguousFields: uses.bareFields.length > 0 || uses.hasDerivedFields,
    hasAmbiguousImports,
    commonJsNames: ['require', 'module', '__dirname', '__filename'].filter(isFree),
  }
}

/** Keeps all positions. The semicolon stops the previous field's initializer from continuing into the next member. */
function withoutField(code: string, { start, end }: Node): string {
  return `${code.slice(0, start)};${code.slice(start + 1, end).replaceAll(/./g, ' ')}${code.slice(end)}`
}

/** Undefined if the code is not a JavaScript module. */
export function parse(code: string): Program | undefined {
  const acorn = library('acorn')
  try {
    return acorn.parse(code, { ecmaVersion: 'latest', sourceType: 'module' })
  } catch {
    return undefined
  }
}

function usesIn(program: Program): Uses {
  const uses: Uses = {
    read: new Set(),
    tested: new Set(),
    exported: new Set(),
    declared: new Set(),
    members: new Map(),
    dynamicImports: new Set(),
    bareFields: [],
    hasDerivedFields: false,
  }
  const addMember = (object: AnyNode, key: AnyNode, isComputed: boolean): void => {
    if (
      object.type === 'Identifier' &&
      (key.type === 'Literal' || (key.type === 'Identifier' && !isComputed))
    )
      uses.members.set(object.name, (uses.members.get(object.name) ?? new Set()).add(nameOf(key)))
  }
  library('acorn-walk').simple(program, {
    Identifier: ({ name }) => uses.read.add(name),
    Pattern(node) {
      if (node.type === 'Identifier') uses.declared.add(node.name)
    },
    Class({ superClass, body }) {
      if (
        superClass &&
        body.body.some((one) => one.type === 'PropertyDefinition' && one.key.type !== 'PrivateIdentifier')
      )
        uses.hasDerivedFields = true
    },
    ExportDefaultDeclaration({ declaration }) {
      if (declaration.type === 'Identifier') uses.exported.add(declaration.name)
    },
    ExportNamedDeclaration({ source, specifiers }) {
      if (!source) for (const { local } of specifiers) uses.exported.add(nameOf(local))
    },
    ImportExpression({ source }) {
      if (source.type === 'Literal') uses.dynamicImports.add(nameOf(source))
    },
    UnaryExpression({ operator, argument }) {
      if (operator === 'typeof' && argument.type === 'Identifier') uses.tested.add(argument.name)
    },
    MemberExpression({ object, property, computed }) {
      addMember(object, property, computed)
    },
    VariableDeclarator({ id, init }) {
      if (!init || id.type !== 'ObjectPattern') return
      for (const one of id.properties) if (one.type === 'Property') addMember(init, one.key, one.computed)
    },
    PropertyDefinition(field) {
      if (!field.value && !field.computed && field.key.type !== 'PrivateIdentifier')
        uses.bareFields.push(field)
    },
  })
  return uses
}

/** Code that `eval` runs can use any import. */
function isUsed(name: string, { read, exported }: Uses): boolean {
  return read.has(name) || exported.has(name) || read.has('eval')
}

function recordImport({ specifiers }: ImportDeclaration, uses: Uses, names: ImportedNames): void {
  for (const specifier of specifiers) {
    const local = specifier.local.name
    const members = uses.members.get(local) ?? new Set()
    if (specifier.type === 'ImportNamespaceSpecifier') {
      names.members.push(...members)
      names.hasNamespace = true
    } else if (isUsed(local, uses)) {
      const name = specifier.type === 'ImportSpecifier' ? nameOf(specifier.imported) : 'default'
      names[uses.read.has(local) && !uses.tested.has(local) ? 'required' : 'doubtful'].push(name)
      if (name === 'default') names.defaultMembers.push(...members)
    }
  }
}

function withoutUnusedNames(
  code: string,
  { start, specifiers, source }: ImportDeclaration,
  uses: Uses,
): string {
  const used = specifiers.filter(({ local }) => isUsed(local.name, uses))
  const old = code.slice(start, source.end)
  // `import { type A } from` has become `import {} from`, which differs from an import for side effects.
  const isUnused = used.length === 0 && !/^import\s*['"]/.test(old)
  if (!isUnused && used.length === specifiers.length) return code
  const textOf = (node: Node): string => code.slice(node.start, node.end)
  const named = used.filter(({ type }) => type === 'ImportSpecifier').map(textOf)
  const clauses = used.filter(({ type }) => type !== 'ImportSpecifier').map(textOf)
  if (named.length > 0) clauses.push(`{${named.join()}}`)
  const rest = isUnused
    ? JSON.stringify(unusedPrefix + nameOf(source))
    : `${clauses.join()} from ${textOf(source)}`
  const lineBreaks = '\n'.repeat(old.split('\n').length - rest.split('\n').length)
  return `${code.slice(0, start)}import ${lineBreaks}${rest}${code.slice(source.end)}`
}

function nameOf(node: Identifier | Literal): string {
  return node.type === 'Identifier' ? node.name : String(node.value)
}
