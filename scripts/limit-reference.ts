// Generates the limit reference from documented constants named `…Max`, `…Min` or `…Bounds` that a refusal depends on.
import { runInNewContext } from 'node:vm'
import { areaOf, areaTables, tableCell } from './areas.ts'
import { docstringBefore } from './source-tree.ts'
import { childrenOf } from './text-values.ts'
import type { SourceFile } from './source-tree.ts'

const refusal = /\bthrow\b|\bFault\b|\b(fail|invalid|refuse|reject)\w*\(/
/** Limits that only a broken peer, a damaged file or a page's layout can meet. */
const internalPaths =
  /\/(web|views|format|raft|frames|tls|mesh\/tunnels|journal\/index)\/|^scenarios\/(sim|testing\/checkers|chaos\/(hosts|members|report))\/|^transports\/(memory|session)\//
/** A docstring that says what happens at the limit. */
const consequence = /\b(dropped|refused|rejected|fails?|skipped)\b/

export function limitReference(files: readonly SourceFile[]): string {
  // A name means a constant of the same file, or of one that it imports.
  const enforced = new Set(
    files.flatMap((file) => {
      const paths = [file.path, ...file.imports.flatMap(({ target }) => target ?? [])]
      return [...new Set(enforcedNames(file))].flatMap((name) => paths.map((path) => `${path} ${name}`))
    }),
  )
  const rows = files.filter(({ path }) => !internalPaths.test(path)).flatMap((file) => rowsOf(file, enforced))
  return [
    'The limits at which Troupe refuses or drops something, by feature. [Configuration](configuration.md) lists the settings and their defaults.',
    ...areaTables(rows, ['Limit', 'Value', 'Name']),
  ].join('\n')
}

/** The names in the condition of a refusal, in its message, in a schema, or in the range of a parameter. */
function enforcedNames(file: SourceFile): string[] {
  return file.nodes.flatMap((node) => {
    const callee = file.sourceOf(node['callee'])
    const isRefusal = node.type === 'IfStatement' && refusal.test(file.sourceOf(node['consequent']))
    const isMessage = callee !== '' && refusal.test(`${callee}(`)
    const isRange = node.type === 'Property' && /^(min|max)$/.test(file.sourceOf(node['key']))
    const isSchema = file.path.startsWith('actors/') && /^(v\.(check|max\w+)|list)$/.test(callee)
    const source = isRefusal
      ? file.sourceOf(node['test'])
      : isMessage || isRange || isSchema
        ? file.sourceOf(node)
        : ''
    return source.match(/\w+(Max|Min|Bounds)\b/g) ?? []
  })
}

function rowsOf(file: SourceFile, enforced: ReadonlySet<string>): (readonly [string, string])[] {
  return childrenOf(file.nodes[0], 'body').flatMap((statement) => {
    const declared = /^(?:export )?const (\w+(?:Max|Min|Bounds))\b[^=]*=\s(.*?)(?: as const)?$/s
    const [, name = '', source] = declared.exec(file.sourceOf(statement)) ?? []
    const docstring = docstringBefore(file, statement)
    if (
      source === undefined ||
      docstring === '' ||
      /\bshow[ns]\b/.test(docstring) ||
      !(enforced.has(`${file.path} ${name}`) || consequence.test(docstring))
    )
      return []
    return [
      [
        areaOf(file.path),
        `| ${tableCell(docstring)} | ${tableCell(valueOf(name, source))} | \`${name}\` |`,
      ] as const,
    ]
  })
}

const units = {
  Bytes: [
    ['GiB', 2 ** 30],
    ['MiB', 2 ** 20],
    ['KiB', 2 ** 10],
    ['bytes', 1],
  ],
  Ms: [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1_000],
    ['ms', 1],
  ],
} as const

function valueOf(name: string, source: string): string {
  if (!/^[\d\s_*+\-/().e]+$/.test(source)) return `\`${source}\``
  const value = Number(runInNewContext(source))
  const kind = /(bytes|(?<![a-z])ms|Bytes|Ms)M(ax|in)$/.exec(name)?.[1]
  const scale = kind === undefined ? [] : units[kind.length > 2 ? 'Bytes' : 'Ms']
  const [unit = '', size = 1] = scale.find(([, one]) => value % one === 0) ?? []
  return `${(value / size).toLocaleString('en')} ${unit}`
}
