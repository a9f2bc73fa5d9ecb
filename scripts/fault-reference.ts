// Generates the fault reference from the places where the source creates a Fault.
import { isSyntax, literalOf } from './source-tree.ts'
import type { SourceFile, Syntax } from './source-tree.ts'

interface FaultSite {
  readonly code: string
  readonly message: string
  readonly hint: string
}

const codePattern = /^[a-z0-9]+(-[a-z0-9]+)+$/

export function faultReference(files: readonly SourceFile[]): string {
  const rows = [...Map.groupBy(files.flatMap(sitesOf), ({ code }) => code)].map(([code, sites]) => {
    const hints = [...new Set(sites.map(({ hint }) => hint).filter(hasWords))].slice(0, 2)
    const message = sites.map((site) => site.message).find(hasWords) ?? ''
    return `| \`${code}\` | ${tableCell(message)} | ${hints.map(tableCell).join('<br>')} |`
  })
  return [
    'A fault has a stable `code`, a `message` with the values involved, a `hint`, and an `outcome`: `known`, or `unknown` if the operation may have',
    'taken effect. Match on the code, because messages and hints may change. `…` stands for a value.',
    '',
    '| code | example message | what to do |',
    '| --- | --- | --- |',
    ...rows.toSorted(),
  ].join('\n')
}

/** Escapes text for a Markdown table. */
export function tableCell(text: string): string {
  return text.replaceAll(/\s+/g, ' ').replaceAll('|', '\\|').replaceAll('<', '&lt;').trim()
}

function hasWords(text: string): boolean {
  return /\w \w/.test(text)
}

function sitesOf(file: SourceFile): FaultSite[] {
  return file.nodes.flatMap((node) => {
    const callee = file.sourceOf(node['callee'])
    if (callee !== 'Fault' && callee !== 'Fault.wrap') return []
    const args = (node['arguments'] as Syntax[]).slice(callee === 'Fault' ? 0 : 1)
    const site = { message: render(args[1]), hint: hintIn(file, args[2]) }
    const codes = codesOf(args[0])
    if (codes.length === 0) return indirectSites(file, node, site)
    return codes.map((code) => ({ code, message: site.message, hint: site.hint }))
  })
}

/** The code is a variable: takes the codes from calls of the enclosing function and from lookup tables in the file. */
function indirectSites(file: SourceFile, at: Syntax, site: Omit<FaultSite, 'code'>): FaultSite[] {
  const owners = file.nodes.filter((node) => node.start < at.start && at.end <= node.end)
  const names = new Set(owners.map((node) => file.sourceOf(node['id'] ?? node['key'])).filter(Boolean))
  return file.nodes.flatMap((node) => {
    const isCall = names.has(file.sourceOf(node['callee']).replace('this.', ''))
    const value = node['value']
    const parts = (isCall ? node['arguments'] : [node['key'], value]) as unknown[]
    const codes = isCall ? parts.flatMap(codesOf) : codesOf(node['key'])
    if (codes.length === 0) return []
    const texts = parts.flatMap(textsIn).filter(hasWords)
    const message = texts.find((text) => !text.endsWith('.')) ?? site.message
    const hint = texts.find((text) => text.endsWith('.')) ?? site.hint
    return codes.map((code) => ({ code, message, hint }))
  })
}

function textsIn(node: unknown): string[] {
  if (!isSyntax(node)) return []
  const children = node.type === 'Property' ? [node['value']] : (node['elements'] ?? node['properties'])
  return Array.isArray(children) ? children.flatMap(textsIn) : [render(node)]
}

function codesOf(node: unknown): string[] {
  if (isSyntax(node) && node.type === 'ConditionalExpression')
    return [node['consequent'], node['alternate']].flatMap(codesOf)
  const code = literalOf(node) ?? ''
  return codePattern.test(code) ? [code] : []
}

function hintIn(file: SourceFile, options: Syntax | undefined): string {
  const properties = (options?.['properties'] ?? []) as Syntax[]
  return render(properties.find((property) => file.sourceOf(property['key']) === 'hint')?.['value'])
}

function render(node: unknown): string {
  if (!isSyntax(node)) return ''
  if (node.type === 'ConditionalExpression') return render(node['consequent'])
  if (node.type !== 'TemplateLiteral') return literalOf(node) ?? '…'
  return (node['quasis'] as { value: { cooked: string } }[]).map(({ value }) => value.cooked).join('…')
}
