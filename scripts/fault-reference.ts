// Generates the fault reference from the fault table, with an example from a place that creates each fault.
import { declaredKindOf, declaredStatusOf } from '../runtime/faults/declaration.ts'
import { areaOf, areaTables, tableCell } from './areas.ts'
import { literalOf } from './source-tree.ts'
import { TextValues, childrenOf } from './text-values.ts'
import type { SourceFile } from './source-tree.ts'

export interface FaultSite {
  readonly area: string
  readonly code: string
  readonly message: string
  readonly hint: string
}

const codePattern = /^[a-z0-9]+(-[a-z0-9]+)+$/

export function faultReference(files: readonly SourceFile[]): string {
  const sites = faultSites(files)
  const rows = [...Map.groupBy(sites, ({ area, code }) => `${code} ${area}`)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, own]) => {
      const { area, code } = own[0] as FaultSite
      const isWhole = ({ message, hint }: FaultSite): boolean => hasWords(message) && hasWords(hint)
      const site = own.find(isWhole)
      // Another area may only pass the code on.
      if (site === undefined && sites.some((other) => other.code === code && isWhole(other))) return []
      const message =
        site?.message ?? own.map((one) => one.message).find(hasWords) ?? "The cause's own message"
      const hint = site?.hint ?? own.map((one) => one.hint).find(hasWords) ?? ''
      return [
        [
          area,
          `| \`${code}\` | ${declaredKindOf({ code })} | ${declaredStatusOf({ code })} | ${tableCell(message)} | ${tableCell(hint)} |`,
        ] as const,
      ]
    })
  return [
    'A fault has a stable `code`, a `message` with the values involved, a `hint`, and an `outcome`: `known`, or `unknown` if the operation may have',
    'taken effect. Match on the code, because messages and hints may change. `…` stands for a value.',
    '',
    'The [kind](../build/errors.md) decides what becomes of stored work. A single fault can differ from its row: `details.isTransient` or an unknown',
    'outcome can make it an outage, `details.status` sets its HTTP status, and overload is always 503.',
    ...areaTables(rows, ['Code', 'Kind', 'HTTP', 'Example message', 'What to do']),
  ].join('\n')
}

/** A function that makes faults for its callers yields a site for each call. */
export function faultSites(files: readonly SourceFile[]): FaultSite[] {
  const values = new TextValues(files)
  return files.flatMap((file) =>
    file.nodes.flatMap((node) => {
      const callee = file.sourceOf(node['callee'])
      if (callee !== 'Fault' && callee !== 'Fault.wrap') return []
      const [code, message, options] = childrenOf(node, 'arguments').slice(callee === 'Fault' ? 0 : 1)
      return values.scopesOf(file, node).flatMap((scope) => {
        const named = values.texts(code, scope).filter((text) => codePattern.test(text))
        const area = areaOf(literalOf(code) === undefined ? scope.origin : file.path)
        return (named.length > 0 ? named : tableCodes(file)).map((text) => ({
          area,
          code: text,
          message: values.texts(message, scope, text).find(hasWords) ?? '',
          hint:
            values.fieldTexts(options, 'hint', scope, text).find(hasWords) ??
            (callee === 'Fault' ? '' : 'Fix the code that threw the cause.'),
        }))
      })
    }),
  )
}

/** If the code is only known at run time, a table in the file has a sentence for each one. */
function tableCodes(file: SourceFile): string[] {
  return file.nodes.flatMap(({ type, key, value }) => {
    const code = literalOf(key) ?? ''
    return type === 'Property' && codePattern.test(code) && /\.['"`]/.test(file.sourceOf(value)) ? code : []
  })
}

function hasWords(text: string): boolean {
  return /\w{2}\W+\w{2}|^\w+[.:]( …)?$|^[A-Z]\w+ .*\.$/.test(text)
}
