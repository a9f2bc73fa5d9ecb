// Recognizes what a page of an API says about the rest of its listing.
import { isExactNumber, isRecord, valueAt } from '../../data/json.ts'
import type { Row } from '../../data/columns.ts'
import type { Reply } from './client.ts'

export interface Signals {
  /** Names the field or header that announces another page. */
  readonly more: string | undefined
  /** The page says that it is the last. */
  readonly isLast: boolean
  readonly total: number | undefined
  /** The page states its own number or offset. */
  readonly isNumbered?: boolean
  readonly pageNumber?: number | undefined
  /** The field that has that number. */
  readonly pageName?: string | undefined
  /** Only from a name that is clear: `pages` may be those of a book, and `pageCount` the size of a page. */
  readonly pageCount?: number | undefined
  /** The next page, if the style is a known one. */
  readonly next: URL | undefined
  /** The value for `tokenParam`. */
  readonly token?: string | undefined
  /** Names a field such as `has_more`. Unlike a token, it is never set on the last page. */
  readonly flag?: string | undefined
}

interface Field {
  readonly path: string
  readonly name: string
  /** The path in lower case, without underscores and hyphens. */
  readonly plain: string
  readonly value: string | number | boolean | null
}

const nextPath =
  /(^|\.)(next(page|records)?(link|url|uri|token|cursor|cursormark|offset|marker|key)?|continuation(token)?)(\.(href|link|url|uri|after|offset|cursor))?$/
const morePath = /(^|\.)(hasmore|hasnext|more)(page|pages|results|records|items)?$/
const lastPath = /(^|\.)(islast|islastpage|last|done)$/
const totalPath = /(^|\.)(total(count|size|results|items|records|elements|entries)?|count)$/
/** Signs of more records that do not say how to request them. */
const restFlagPath = /(^|\.)(moreitemsincollection|exceededtransferlimit|remainingitemcount)$/
const restTokenPath = /(^|\.)(continue$|lastevaluatedkey(\.|$))/

/** An object that describes the list beside it. */
const pagingName = /^_*(pag(e|es|er|ing|ination)|meta|link|cursor|next|info|summary|response_?meta)/i
const listNames = ['nodes', 'edges', 'data', 'items', 'results', 'records', 'rows', 'value', 'values']

export function withParam(url: URL, name: string, value: string | number): URL {
  const result = new URL(url)
  result.searchParams.set(name, String(value))
  return result
}

/** The single values outside lists, in the objects that `enters` accepts. */
function fieldsOf(
  value: unknown,
  enters: (object: Row, path: readonly string[]) => boolean,
  path: readonly string[] = [],
): Field[] {
  if (Array.isArray(value)) {
    const link: unknown = /links?$/i.test(path.at(-1) ?? '')
      ? value.find((each) => isRecord(each) && (each['rel'] ?? each['relation']) === 'next')
      : undefined
    return isRecord(link) ? fieldsOf(link['href'] ?? link['url'], enters, [...path, 'next']) : []
  }
  if (isRecord(value)) {
    if (path.length > 0 && !enters(value, path)) return []
    return Object.entries(value).flatMap(([key, item]) => fieldsOf(item, enters, [...path, key]))
  }
  const text = path.join('.')
  const plain = text.toLowerCase().replaceAll(/[_-]/g, '')
  const single = (isExactNumber(value) ? value.rawJSON : (value ?? null)) as Field['value']
  return [{ path: text, name: path.at(-1) ?? '', plain, value: single }]
}

/** RFC 8288: a link may have several relations, and its other parameters may come first. */
function nextLink(headers: Headers): string | undefined {
  for (const [, target, parameters = ''] of (headers.get('link') ?? '').matchAll(/<([^>]*)>([^<]*)/g)) {
    const [, quoted, bare] = /;\s*rel\s*=\s*(?:"([^"]*)"|([^\s;,]+))/i.exec(parameters) ?? []
    if ((quoted ?? bare ?? '').toLowerCase().split(' ').includes('next')) return target
  }
  return undefined
}

/** `nextPageToken` is sent as `pageToken`, and `next_cursor` as `cursor`. */
function paramOf({ name }: Field): string | undefined {
  if (/^next_?token$/i.test(name)) return name
  const rest = name.replace(/^next[_-]?/i, '')
  return rest === '' ? undefined : rest.charAt(0).toLowerCase() + rest.slice(1)
}

export interface PageContent {
  /** The document around the records, if there is one. */
  readonly envelope: unknown
  /** Where the records are, if that is known. */
  readonly listPath?: string | undefined
  readonly records: readonly unknown[]
  /** The number of records so far, including `records`. */
  readonly rows: number
}

type Place = Pick<PageContent, 'envelope' | 'listPath'>

const leadsTo = (listPath: string, path: readonly string[]): boolean =>
  listPath.startsWith(`${path.join('.')}.`)
const isAboutPaging = (path: readonly string[]): boolean => pagingName.test(path.at(-1) ?? '')
const isSet = ({ value }: Field): boolean => value !== null && !/^(|0|false|null)$/i.test(String(value))
const hasOwnList = (object: Row): boolean => listNames.some((name) => Array.isArray(object[name]))

/** From the headers and the first three levels of the document, apart from objects that have another list. */
export function signalsOf(reply: Pick<Reply, 'url' | 'headers'>, page: PageContent): Signals {
  return interpret(outerFields(page), reply, page)
}

function outerFields({ envelope, listPath }: Place): Field[] {
  const enters = (object: Row, path: readonly string[]): boolean =>
    path.length < 3 &&
    (listPath === undefined || leadsTo(listPath, path) || isAboutPaging(path) || !hasOwnList(object))
  return isRecord(envelope) ? fieldsOf(envelope, enters) : []
}

/** From the fields beside the list, from objects such as `pageInfo` at any depth, and from `Content-Range`. */
export function adjacentSignalsOf(
  { url, headers }: Pick<Reply, 'url' | 'headers'>,
  page: PageContent,
): Signals {
  const fields = adjacentFields(page)
  const [, rangeTotal] = /^(?!bytes).*\/(\d+)$/i.exec(headers.get('content-range') ?? '') ?? []
  const found = fields.find(({ plain }) => /(^|\.)numfound$/.test(plain))?.value
  for (const value of [rangeTotal, found]) fields.push(...fieldsOf(value, () => false, ['total']))
  return interpret(fields, { url, headers: new Headers() }, page)
}

/** Names a field that announces more records, although the source cannot follow it without an option. */
export function restSignOf(url: URL, place: Place): string | undefined {
  const adjacent = adjacentFields(place)
  // A last page may repeat the token that requested it.
  const sent = new Set(url.searchParams.values())
  const isToken = (field: Field): boolean => isSet(field) && !sent.has(String(field.value))
  const sign = [...adjacent, ...outerFields(place)].find(
    (field) =>
      (adjacent.includes(field) && morePath.test(field.plain) && /^(true|1)$/i.test(String(field.value))) ||
      (restFlagPath.test(field.plain) && isSet(field)) ||
      (restTokenPath.test(field.plain) && isToken(field) && !/^(https?:)?\//.test(String(field.value))),
  )
  // A numeric offset is the position of this page, +02:00 is a time zone, and PT1H a duration.
  const offset = adjacent.find(
    (field) =>
      field.name === 'offset' &&
      isToken(field) &&
      !/^(Z|-?PT?\d[\dA-Z.]*|(UTC|GMT)?[-+\d:.]*)$/.test(String(field.value)),
  )
  return (sign ?? offset)?.path
}

/** Names a `hasNextPage` that is true in a GraphQL response, outside its lists. */
export function graphSignOf(document: unknown): string | undefined {
  return fieldsOf(valueAt(document, 'data'), () => true, ['data']).find(
    ({ name, value }) => name === 'hasNextPage' && value === true,
  )?.path
}

function adjacentFields({ envelope, listPath = '' }: Place): Field[] {
  const enters = (object: Row, path: readonly string[]): boolean =>
    leadsTo(listPath, path) || (isAboutPaging(path) && !hasOwnList(object))
  const holder = listPath.slice(0, listPath.lastIndexOf('.') + 1)
  const fields = (isRecord(envelope) ? fieldsOf(envelope, enters) : []).filter(
    ({ path }) => path.startsWith(holder) || pagingName.test(path),
  )
  // Search engines state a total as { value, relation }.
  const total = valueAt(envelope, `${holder}total`)
  if (isRecord(total) && 'relation' in total) fields.push(...fieldsOf(total['value'], enters, ['total']))
  return fields
}

function interpret(
  fields: Field[],
  { url, headers }: Pick<Reply, 'url' | 'headers'>,
  { records, rows }: PageContent,
): Signals {
  for (const [name, value] of headers) {
    if (!/^x-(wp-)?(total|next)/.test(name)) continue
    const short = name.replace(/^x-(wp-)?/, '')
    fields.push({ path: name, name: short, plain: short.replaceAll('-', ''), value })
  }
  const having = (path: RegExp, value: boolean): Field | undefined =>
    fields.find((field) => path.test(field.plain) && field.value === value)
  const numbers = (path: RegExp): Field[] =>
    fields.filter(({ plain, value }) => path.test(plain) && /^\d+$/.test(String(value)))

  const totals = numbers(totalPath).map(({ value }) => Number(value))
  const total = totals.length === 0 ? undefined : Math.max(...totals)
  const link = nextLink(headers)
  if (link !== undefined) return { more: 'the Link header', isLast: false, total, next: new URL(link, url) }

  const nexts = fields.filter(({ plain }) => nextPath.test(plain))
  const filled = nexts.filter(({ value }) => value !== null && !['', '0', 'false'].includes(String(value)))
  const [page] = numbers(/(^|\.)(current)?page(number)?$/)
  const [offset] = numbers(/(^|\.)(offset|skip|startat|start)$/)
  const [pages] = numbers(/(^|\.)(totalpages|pagecount|lastpage|pages)$/)
  const hasPagesLeft = page !== undefined && pages !== undefined && Number(page.value) < Number(pages.value)
  const flag = having(morePath, true) ?? having(lastPath, false)
  const isLast = (having(morePath, false) ?? having(lastPath, true)) !== undefined
  if (isLast || (nexts.length > 0 && filled.length === 0 && flag === undefined))
    return { more: undefined, isLast: true, total, next: undefined }

  const more = (filled[0] ?? flag)?.path
  const token =
    filled.find(({ value }) => value !== true) ?? fields.find(({ plain }) => plain.endsWith('endcursor'))
  function next(): URL | undefined {
    const address = filled.find(({ value }) => /^(https?:\/\/|\/.*\?|\?)/.test(String(value)))
    const named = address ?? filled.find(({ plain }) => /(link|url|uri|href)$/.test(plain))
    if (named !== undefined) return new URL(String(named.value), url)
    for (const field of filled) {
      const param = paramOf(field)
      if (param !== undefined && field.value !== true) return withParam(url, param, String(field.value))
    }
    if (records.length === 0 || (more === undefined && !hasPagesLeft && rows >= (total ?? 0)))
      return undefined
    if (offset !== undefined) return withParam(url, offset.name, Number(offset.value) + records.length)
    if (page !== undefined) return withParam(url, 'page', Number(page.value) + 1)
    const last = records.at(-1)
    const isStripe = fields.some(({ path, value }) => path === 'object' && value === 'list')
    return isStripe && isRecord(last) ? withParam(url, 'starting_after', String(last['id'])) : undefined
  }
  return {
    more,
    isLast: false,
    flag: flag?.path,
    token: token?.value?.toString(),
    total,
    isNumbered: (offset ?? page) !== undefined && (total ?? pages) !== undefined,
    pageNumber: page && Number(page.value),
    pageName: page?.name,
    pageCount: pages && /(totalpages|lastpage)$/.test(pages.plain) ? Number(pages.value) : undefined,
    next: next(),
  }
}
