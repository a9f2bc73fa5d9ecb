// Generates the list of a node's counters and gauges from the names, help texts and labels in the source.
import { tableCell } from './areas.ts'
import { literalOf } from './source-tree.ts'
import { childrenOf } from './text-values.ts'
import type { SourceFile, Syntax } from './source-tree.ts'

export function metricReference(files: readonly SourceFile[]): string {
  const rows = files
    .filter(({ path }) => /^node\/(server|service)\//.test(path))
    .flatMap((file) => file.nodes.flatMap((node) => rowOf(file, node)))
  return [
    '[Metrics and statistics](metrics.md) explains some of these, and has the metrics of operations and handlers.',
    '',
    '| Name, after `troupe_` | Labels | Meaning |',
    '| --- | --- | --- |',
    ...rows.toSorted(),
  ].join('\n')
}

/** A metric is a call of `metric`, or an object with `name` and `help`. */
function rowOf(file: SourceFile, node: Syntax): string[] {
  const property = (key: string): unknown =>
    childrenOf(node, 'properties').find((one) => file.sourceOf(one['key']) === key)?.['value']
  const isCall = file.sourceOf(node['callee']) === 'metric'
  const [name, help] = (isCall ? childrenOf(node, 'arguments') : ['name', 'help'].map(property)).map(
    literalOf,
  )
  if (name === undefined || help === undefined) return []
  const labels = [...new Set(labelsIn(file, node))].map((label) => `\`${label}\``).join(', ')
  return [`| \`${name.replace(/^troupe_/, '')}\` | ${labels} | ${tableCell(help)} |`]
}

/** Also looks into the constants that the expression uses, as far as its function declares them. */
function labelsIn(file: SourceFile, at: Syntax): string[] {
  const inside = file.nodes.filter(({ start, end }) => at.start <= start && end <= at.end)
  const owner = file.nodes.findLast(
    ({ type, start, end }) => type === 'FunctionDeclaration' && start <= at.start && at.end <= end,
  )
  const used = new Set(inside.filter(({ type }) => type === 'Identifier').map((one) => file.sourceOf(one)))
  const constants = file.nodes.filter(
    (one) =>
      one.type === 'VariableDeclarator' &&
      one.start > (owner?.start ?? 0) &&
      one.end <= at.start &&
      used.has(file.sourceOf(one['id'])),
  )
  const keysOf = (object: Syntax | undefined): string[] =>
    childrenOf(object, 'properties').map((one) => file.sourceOf(one['key']))
  const own = inside.flatMap((one) => {
    if (file.sourceOf(one['key']) === 'labels') return keysOf(childrenOf(one, 'value')[0])
    if (file.sourceOf(one['callee']) !== 'labelled') return []
    const [label, , others] = childrenOf(one, 'arguments')
    return keysOf(others).concat(literalOf(label) ?? '')
  })
  return [...own, ...constants.flatMap((one) => labelsIn(file, one))].filter((label) => label !== '')
}
