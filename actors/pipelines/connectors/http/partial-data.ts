// Finds what a successful response says about data that it leaves out, apart from further pages of its listing.
import { isRecord, valueAt } from '../../data/json.ts'
import type { Row } from '../../data/columns.ts'

const partialFlag = /^(incomplete_?(results|search)?|(is_?)?partial(_?results)?|timed_?out)$/i
const errorFields = ['errors', 'error']
const successFields = ['ok', 'success']
const moreFields = [
  'pageInfo.hasNextPage',
  'hasNextPage',
  'has_more',
  'hasMore',
  'nextRecordsUrl',
  'paging.next',
]
const totalFields = ['totalCount', 'total_count', 'totalSize']

/** The document and the object that has the list. */
function holdersOf(document: unknown, listPath = ''): Row[] {
  return [document, valueAt(document, listPath.replace(/\.?[^.]*$/, ''))].filter(isRecord)
}

/** Leaves out a holder such as `job`, whose `error` or `success` is its own data. */
function envelopesOf(document: unknown, listPath = ''): Row[] {
  const isWrapper = /^((results?|response|data|payload|body)\.)*[^.]*$/i.test(listPath)
  return holdersOf(document, isWrapper ? listPath : '')
}

/**
 * APIs say "no error" with null, false, 0, an empty text, a word such as "OK", or an object or list of those. An object
 * whose code is such a word may also have a message or the request's id.
 */
function isFilled(value: unknown): boolean {
  const code = isRecord(value) ? (value['code'] ?? value['status']) : undefined
  if (typeof code === 'string' && /^(ok|success|no[ _]?errors?)$/i.test(code)) return false
  if (typeof value === 'object' && value !== null) return Object.values(value).some(isFilled)
  if (typeof value === 'string') return !/^(|0|false|null|none|ok|success|no ?errors?)$/i.test(value)
  return Boolean(value)
}

/** A GraphQL error has the path of its field, which may belong to another part of the document. */
export function errorsOf(
  document: unknown,
  listPath: string | undefined,
): { own: unknown[]; others: unknown[] } {
  const isEnvelope = listPath !== undefined || valueAt(document, 'data') !== undefined
  const errors = (isEnvelope ? envelopesOf(document, listPath) : []).flatMap((object) =>
    // A document without a list may be one record, with a field `error` of its own.
    (listPath === undefined ? ['errors'] : errorFields)
      .filter((name) => listPath?.split('.').includes(name) !== true)
      .flatMap((name) => object[name])
      .filter(isFilled),
  )
  const list = `${listPath ?? 'data'}.`
  const holder = listPath === undefined ? list : listPath.slice(0, listPath.lastIndexOf('.') + 1)
  const { own = [], others = [] } = Object.groupBy(errors, (error) => {
    const path = valueAt(error, 'path')
    if (!Array.isArray(path) || !list.startsWith('data.')) return 'own'
    const field = `data.${path.join('.')}.`
    return field.startsWith(list) || list.startsWith(field) || field.startsWith(`${holder}pageInfo.`)
      ? 'own'
      : 'others'
  })
  return { own, others }
}

/** Names a field such as `incomplete_results` at the top of the document or beside the list, that reports a failure. */
export function partialFlagOf(document: unknown, listPath: string): string | undefined {
  const holders = holdersOf(document, listPath)
  const denied = successFields.find((name) =>
    envelopesOf(document, listPath).some((one) => one[name] === false),
  )
  if (denied !== undefined) return `${denied}: false`
  if (Number(valueAt(document, '_shards.failed')) > 0) return '_shards.failed'
  return holders
    .flatMap((holder) => Object.entries(holder))
    .find(([name, value]) => value === true && partialFlag.test(name))?.[0]
}

/** The paths of the lists inside records that have only their first items. */
export function partialLists(records: readonly unknown[], checksTotal: boolean): Set<string> {
  const found = new Set<string>()
  function visit(object: unknown, prefix: string): void {
    if (!isRecord(object)) return
    for (const [name, value] of Object.entries(object)) {
      if (typeof value !== 'object') continue
      if (Array.isArray(value) && isPartial(object, name, checksTotal)) found.add(prefix + name)
      for (const item of [value].flat()) visit(item, `${prefix}${name}.`)
    }
  }
  for (const record of records) visit(record, '')
  return found
}

function isPartial(holder: Row, name: string, checksTotal: boolean): boolean {
  if ([...moreFields, `${name}@odata.nextLink`].some((path) => Boolean(valueAt(holder, path)))) return true
  // The `total` beside the items of an order is an amount.
  const totals = 'maxResults' in holder ? ['total'] : totalFields
  const lengths = Object.values(holder).map((value) => (Array.isArray(value) ? value.length : 0))
  return (
    checksTotal &&
    totals.some((field) => typeof holder[field] === 'number' && holder[field] > Math.max(...lengths))
  )
}
