// Builds the requests of a source: a listing for each parent row, and the body of a POST.
import { Fault } from 'troupe'
import { nameList, requireColumn, scan, withDeclarations } from '../../data/columns.ts'
import { isRecord, rowDecoder, exactDigits, valueAt } from '../../data/json.ts'
import { hasUnknownColumns } from '../../data/records.ts'
import type { Row } from '../../data/columns.ts'
import type { ReadContext } from '../connector.ts'

const placeholder = /\{([^{}]+)\}/g

/** The path of each listing, with the columns that tell its records' parent. */
export async function* listingsOf(
  path: string | undefined,
  { parents, workspace }: ReadContext,
): AsyncGenerator<{ path: string | undefined; parent: Row }> {
  if (parents === undefined) return
  const names = [...new Set(Array.from(path?.matchAll(placeholder) ?? [], ([, name = '']) => name))]
  if (names.length === 0)
    throw new Fault('option-invalid', 'The source has an input, but its path names no column', {
      hint: 'Write for example path: "orders/{id}/items", or use after instead of inputs.',
    })
  if (hasUnknownColumns(parents)) return
  const columns = names.map((name) => requireColumn(parents.columns, name))
  const distinct = await workspace.table(
    `SELECT DISTINCT ${nameList(columns)} FROM ${scan(parents)} ORDER BY ALL`,
  )
  const decode = rowDecoder(
    columns.map(({ name, type }) => ({ name: `_parent_${name}`, type })),
    exactDigits,
  )
  for await (const chunk of workspace.textRows(withDeclarations(distinct, columns)))
    for (const row of chunk) {
      if (row.some((value) => /^\.{0,2}$/.test(value ?? '')))
        workspace.reject('A value for the path is missing, or is only dots', JSON.stringify(decode(row)))
      else
        yield {
          path: path?.replaceAll(placeholder, (_, name: string) =>
            encodeURIComponent(row[names.indexOf(name)] ?? ''),
          ),
          parent: decode(row),
        }
    }
}

/** Moves the parameters that the body has a field for, such as `variables.after`, from the URL to that field. */
export function postOf(page: URL, template: Row): [URL, { body: string }] {
  const url = new URL(page)
  const body = structuredClone(template)
  for (const [name, value] of page.searchParams) {
    const dot = name.lastIndexOf('.')
    const [holder, field] = [dot < 0 ? body : valueAt(body, name.slice(0, dot)), name.slice(dot + 1)]
    if (!isRecord(holder) || !Object.hasOwn(holder, field)) continue
    holder[field] = typeof holder[field] === 'number' ? Number(value) : value
    url.searchParams.delete(name)
  }
  return [url, { body: JSON.stringify(body) }]
}
