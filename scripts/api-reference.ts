// Generates a page for each entry point of the package, from the signatures and docstrings of its exports.
import { Modules, entryPoints } from './api-listing.ts'
import { docstringBefore } from './source-tree.ts'
import { childrenOf } from './text-values.ts'
import type { Declared } from './api-listing.ts'
import type { SourceFile, Syntax } from './source-tree.ts'

/** A longer signature is cut; the type declarations have all of it. */
const signatureLengthMax = 400

export function apiReference(files: readonly SourceFile[]): { specifier: string; body: string }[] {
  const modules = new Modules(files)
  return entryPoints().map(({ specifier, source }) => {
    const entries = [...modules.exportsOf(source)].toSorted(([a], [b]) => a.localeCompare(b, 'en'))
    return {
      specifier,
      body: entries.flatMap(([name, declared]) => sectionOf(modules, name, declared)).join('\n\n'),
    }
  })
}

function sectionOf(modules: Modules, name: string, declared: Declared | undefined): string[] {
  if (declared === undefined) return []
  const { file, node } = declared
  if (node === undefined)
    return [...modules.exportsOf(file.path)].flatMap(([member, inner]) =>
      sectionOf(modules, `${name}.${member}`, inner),
    )
  const statements = childrenOf(file.nodes[0], 'body')
  // The first of a function's overloads has the docstring.
  const declaration = new RegExp(`^(export )?(async )?function\\*? ${name}\\b`)
  const overloads = statements.filter((one) => declaration.test(file.sourceOf(one)))
  const statement =
    overloads[0] ?? statements.find(({ start, end }) => start <= node.start && node.end <= end) ?? node
  const docstring = docstringBefore(file, statement)
  if (docstring.includes('@internal')) return []
  const members = modules.membersOf(declared).flatMap((member) => {
    const text = docstringBefore(member.file, member.node)
    const isImplementation = member.node['kind'] === 'method' && isOverloaded(member)
    if (text.includes('@internal') || member.node['accessibility'] === 'protected' || isImplementation)
      return []
    const summary = summaryOf(text)
    return `- \`${signatureOf(member.file, member.node).replaceAll('`', "'")}\`${summary === '' ? '' : `: ${summary}`}`
  })
  const [description = '', example] = docstring.split(/@example\s*/)
  // The last declaration is the implementation, which callers cannot see.
  const shown =
    overloads.length > 1
      ? overloads.slice(0, -1).map((one) => childrenOf(one, 'declaration')[0] ?? one)
      : [node]
  const signature = shown.map((one) => signatureOf(file, one)).join('\n')
  return [
    `## ${name}`,
    fence(node.type === 'VariableDeclarator' ? `const ${signature}` : signature),
    prose(description),
    example === undefined ? '' : fence(example.replaceAll(/```\w*/g, '').trim()),
    members.join('\n'),
  ].filter((part) => part !== '')
}

/** Whether it is the body of a method that is declared several times. */
function isOverloaded({ file, node }: Required<Declared>): boolean {
  const previous = file.nodes.findLast(({ type, end }) => type === 'MethodDefinition' && end <= node.start)
  return (
    hasBody(node) &&
    previous !== undefined &&
    !hasBody(previous) &&
    file.sourceOf(previous['key']) === file.sourceOf(node['key'])
  )
}

/** The declaration without its body or value. */
function signatureOf(file: SourceFile, node: Syntax): string {
  const [value] = [...childrenOf(node, 'value'), ...childrenOf(node, 'init')]
  const isFunction = value?.type.includes('Function') === true
  const [hidden] = isFunction ? childrenOf(value, 'body') : [value ?? childrenOf(node, 'body')[0]]
  const text = file.text
    .slice(node.start, hidden?.start ?? node.end)
    .replaceAll(/\/\*\*.*?\*\//gs, '')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?<=[(<]) |,? (?=[)>])/g, '')
    .replace(/^readonly /, '')
    .replace(/\s*(=>?)?\s*$/, '')
  return text.length > signatureLengthMax ? `${text.slice(0, signatureLengthMax)}…` : text
}

/** A docstring on one line, without its example. */
function summaryOf(docstring: string): string {
  return prose(docstring.split('@example')[0] ?? '').replaceAll(/\s+/g, ' ')
}

function prose(docstring: string): string {
  return docstring
    .replaceAll(/@throws(?: \{\w+\})?/g, 'Throws:')
    .replaceAll('@returns', 'Returns:')
    .replaceAll('@deprecated', 'Deprecated:')
    .replaceAll(/@param (\w+)/g, '`$1`:')
    .replaceAll(/\{@link (.*?)\}/g, '`$1`')
    .trim()
}

function fence(code: string): string {
  return `\`\`\`ts no-run a declaration\n${code}\n\`\`\``
}

function hasBody(method: Syntax | undefined): boolean {
  return childrenOf(childrenOf(method, 'value')[0], 'body').length > 0
}
