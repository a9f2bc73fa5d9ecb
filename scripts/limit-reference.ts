// Generates the limit reference from constants named `…Max`, `…Min`, `…Default` or `…Bounds`, and their docstrings.
import { tableCell } from './fault-reference.ts'
import type { SourceFile, Syntax } from './source-tree.ts'

export function limitReference(files: readonly SourceFile[]): string {
  const areas = Map.groupBy(
    files,
    ({ path }) => path.split('/').slice(0, -1).slice(0, 2).join('/') || 'command line',
  )
  const sections = [...areas].flatMap(([area, own]) => {
    const rows = own.flatMap(rowsOf)
    return rows.length === 0
      ? []
      : ['', `## ${area}`, '', '| name | value | meaning |', '| --- | --- | --- |'].concat(rows)
  })
  return [
    'The documented limits in the source, by folder. Units are part of the names. [Configuration](configuration.md) lists those that can be set.',
    ...sections,
  ].join('\n')
}

function rowsOf(file: SourceFile): string[] {
  return ((file.nodes[0]?.['body'] ?? []) as Syntax[]).flatMap((statement) => {
    const declared = /^(?:export )?const (\w+(?:Max|Min|Default|Bounds))\b[^=]*=\s(.*?)(?: as const)?$/s
    const [, name, value] = declared.exec(file.sourceOf(statement)) ?? []
    if (name === undefined || value === undefined) return []
    const before = file.text.slice(0, statement.start).trimEnd()
    if (!before.endsWith('*/')) return []
    const docstring = before.slice(before.lastIndexOf('/**') + 3, -2).replaceAll(/^\s*\*/gm, '')
    return [`| \`${name}\` | \`${tableCell(value).replaceAll('&lt;', '<')}\` | ${tableCell(docstring)} |`]
  })
}
