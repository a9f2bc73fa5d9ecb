// Finds the syntax in a file whose output depends on other files, on the module format or on compiler settings.
import { library } from './libraries.ts'
import type * as TypeScript from 'typescript-api'

export interface SyntaxNeeds {
  hasDecorators: boolean
  /** An enum member or an `import a = b.c`, whose value may come from another file. */
  hasOuterConstants: boolean
  /** Class fields whose meaning depends on `useDefineForClassFields`. */
  hasAmbiguousFields: boolean
  /** Top-level `await` or `import.meta`, which CommonJS lacks. */
  needsEsModule: boolean
}

export function syntaxNeedsOf(file: TypeScript.SourceFile): SyntaxNeeds {
  const ts = library('typescript-api')
  const needs = {
    hasDecorators: false,
    hasOuterConstants: false,
    hasAmbiguousFields: false,
    needsEsModule: false,
  }
  const hasName = (node: TypeScript.Node): boolean =>
    ts.isIdentifier(node) || node.forEachChild(hasName) === true
  const visit = (node: TypeScript.Node): void => {
    if (ts.isDecorator(node)) needs.hasDecorators = true
    else if (ts.isEnumMember(node) && node.initializer) needs.hasOuterConstants ||= hasName(node.initializer)
    else if (ts.isImportEqualsDeclaration(node))
      needs.hasOuterConstants ||= ts.isEntityName(node.moduleReference)
    else if (ts.isPropertyDeclaration(node)) needs.hasAmbiguousFields ||= isAmbiguous(node)
    else if (ts.isMetaProperty(node)) needs.needsEsModule ||= node.name.text === 'meta'
    else if (ts.isAwaitExpression(node) || node.kind === ts.SyntaxKind.AwaitKeyword)
      needs.needsEsModule ||= ts.findAncestor(node, ts.isFunctionLike) === undefined
    node.forEachChild(visit)
  }
  visit(file)
  return needs
}

/** A field may reset a property, bypass an inherited setter, or read a parameter property before it is assigned. */
function isAmbiguous(field: TypeScript.PropertyDeclaration): boolean {
  const ts = library('typescript-api')
  const { initializer, name, parent } = field
  if (ts.getCombinedModifierFlags(field) & (ts.ModifierFlags.Ambient | ts.ModifierFlags.Abstract))
    return false
  if (initializer !== undefined && !ts.isFunctionLike(initializer) && /\bthis\b/.test(initializer.getText()))
    return true
  const isDerived =
    parent.heritageClauses?.some(({ token }) => token === ts.SyntaxKind.ExtendsKeyword) === true
  return !ts.isPrivateIdentifier(name) && (initializer === undefined || isDerived)
}

/** The specifiers of the modules from which the file exports names again. Any of those names may be a type. */
export function reexportedSpecifiers(file: TypeScript.SourceFile, includesStars: boolean): Set<string> {
  const ts = library('typescript-api')
  const specifiers: TypeScript.Expression[] = []
  const locals = new Set<string>()
  for (const node of file.statements) {
    if (ts.isExportAssignment(node) && ts.isIdentifier(node.expression)) locals.add(node.expression.text)
    if (!ts.isExportDeclaration(node)) continue
    const { exportClause, moduleSpecifier } = node
    const named = exportClause && ts.isNamedExports(exportClause) ? exportClause.elements : []
    if (moduleSpecifier === undefined)
      for (const one of named) locals.add((one.propertyName ?? one.name).text)
    else if (includesStars || named.length > 0) specifiers.push(moduleSpecifier)
  }
  const isExported = (node: TypeScript.Node): boolean =>
    ts.isIdentifier(node) ? locals.has(node.text) : node.forEachChild(isExported) === true
  for (const node of file.statements)
    if (ts.isImportDeclaration(node) && isExported(node)) specifiers.push(node.moduleSpecifier)
  return new Set(specifiers.filter(ts.isStringLiteral).map(({ text }) => text))
}
