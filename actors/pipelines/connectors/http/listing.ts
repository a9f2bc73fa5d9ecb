// Walks through the pages of a listing, and fails if the API says that there is more than could be read.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { isRecord, parseDataJson, valueAt } from '../../data/json.ts'
import { encodeValue } from '../../data/records.ts'
import { listName, listPaths, recordsIn, reportRecordsChoice } from '../../formats/json.ts'
import { isTransient, requireSuccess } from './client.ts'
import { signalsOf, withParam, adjacentSignalsOf, graphSignOf, restSignOf } from './signals.ts'
import { errorsOf, partialFlagOf, partialLists } from './partial-data.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { ApiClient, Reply } from './client.ts'
import type { Signals } from './signals.ts'

/** Pages that one task reads from an HTTP API. */
const httpPagesMax = 100_000

export interface PagingOptions {
  readonly records?: string
  readonly next?: string
  readonly tokenParam?: string
  readonly pageParam?: string
  readonly offsetParam?: string
  readonly paging?: 'auto' | 'none'
  readonly checkTotal?: boolean
}

interface Page extends Signals {
  /** Consulted where the other signals end the listing. */
  readonly adjacent: Signals
  /** Includes the signals of other lists. Consulted if this list has none. */
  readonly shared: Signals
  readonly url: URL
  /** Status 206, without a total that would show whether the records are complete. */
  readonly isPartial: boolean
  readonly document: unknown
  readonly records: readonly unknown[]
  /** The list is null or absent, as opposed to empty. */
  readonly lacksList: boolean
}

export type Batch = Pick<Page, 'url' | 'records' | 'total'>

const digestOf = (value: unknown): string => hash('sha1', JSON.stringify(value))
const identityOf = (record: unknown): string => digestOf((isRecord(record) ? record['id'] : null) ?? record)

function pagingInvalid(message: string): Fault {
  return new Fault('paging-invalid', message, {
    hint: 'Set next, tokenParam, pageParam or offsetParam as the API requires. "paging: none" reads one page, and "checkTotal: false" ignores a total.',
  })
}

const unknownPaging = (sign: string): Fault =>
  pagingInvalid(`${sign} announces another page, but the way to request it is not known`)
const gapInvalid = ({ url }: Page): Fault =>
  pagingInvalid(`${url.pathname} has an empty page before its last one, and the later pages cannot be read`)

export class Listing {
  readonly #client: Pick<ApiClient, 'send' | 'excerpt'>
  readonly #options: PagingOptions
  readonly #workspace: Workspace
  /** The first page decides where the records are. */
  #path: string | undefined
  #pages = 0
  #rows = 0
  /** The latest total, because some APIs state it only on their first page. */
  #total: number | undefined
  readonly #warned = new Set<string>()

  constructor(client: Pick<ApiClient, 'send' | 'excerpt'>, options: PagingOptions, workspace: Workspace) {
    this.#client = client
    this.#options = options
    this.#workspace = workspace
    this.#path = options.records
  }

  /** Yields the records of each page. */
  async *read(first: URL): AsyncGenerator<Batch> {
    const { pageParam, offsetParam, paging, checkTotal = true } = this.#options
    const counter = pageParam ?? offsetParam
    const start = Number(first.searchParams.get(counter ?? ''))
    const isWhole = start <= (pageParam === undefined ? 0 : 1)
    let url: URL | undefined = first
    let zero: Page | undefined
    if (pageParam !== undefined && !first.searchParams.has(pageParam)) {
      if (paging !== 'none') zero = await this.#pageZero(withParam(first, pageParam, 0))
      url = withParam(first, pageParam, 1)
    }
    const seen = new Set<string>()
    let last: Page | undefined
    let followsOtherList = false
    /** Pages of another list that have this list's first records again. Undefined once its records have changed. */
    let repeats: URL[] | undefined = []
    while (url !== undefined) {
      const reply = await this.#client.send(url)
      if (last !== undefined && this.#isGap(last) && isRefusal(reply)) throw gapInvalid(last)
      if (counter !== undefined && this.#isPastEnd(reply, last ?? zero)) break
      const page = this.#parse(requireSuccess(reply))
      const { records } = page
      if (zero !== undefined && last === undefined) {
        // An API that counts from 1 may answer page 0 with its first page, or with everything.
        const known = new Set(zero.records.map(identityOf))
        if (records.length > 0 && records.every((record) => known.has(identityOf(record)))) zero = undefined
        else yield this.#accept(zero)
      }
      const digest = digestOf(counter === undefined ? [reply.headers.get('link'), reply.text] : records)
      if (records.length > 0 && seen.has(digest)) {
        // Some APIs answer every number past the end with their last page.
        const isClamped = pageParam !== undefined && digest === digestOf(last?.records)
        if (isClamped && (seen.size > 1 || this.#saysEnd(last))) break
        throw pagingInvalid(`${url.pathname} repeats a page`)
      }
      seen.add(digest)
      if (this.#pages > httpPagesMax)
        throw pagingInvalid(`${url.pathname} has more than ${httpPagesMax} pages`)
      const isRepeat = followsOtherList && records.length > 0 && digestOf(records) === digestOf(last?.records)
      if (isRepeat && repeats !== undefined) {
        this.#checkErrors(page)
        repeats.push(page.url)
      } else {
        if (last !== undefined) {
          // The list is not fixed, so its equal pages count too.
          for (const repeat of repeats ?? []) yield this.#accept({ ...last, url: repeat })
          repeats = undefined
        }
        if (zero === undefined || digest !== digestOf(zero.records)) yield this.#accept(page)
      }
      if (paging === 'none') return
      const own: URL | undefined =
        this.#nextUrl(url, page) ?? this.#urlAfterGap(url, page) ?? this.#adjacentUrl(url, page)
      followsOtherList = own === undefined
      url = own ?? this.#sharedUrl(url, page)
      if (url === undefined) this.#checkEnd(page, last)
      last = page
    }
    if (repeats !== undefined && repeats.length > 0) throw fixedList(this.#path)
    if (last === undefined && zero !== undefined) yield this.#accept(zero)
    const end = last ?? zero
    if (checkTotal && isWhole && end !== undefined) this.#checkTotal(first, end)
  }

  /** The records that an earlier page has now. Undefined if the API does not serve that page again. */
  async reread(url: URL): Promise<readonly unknown[] | undefined> {
    const { status, text } = await this.#client.send(url)
    if (status !== 200) return undefined
    const document = parseDataJson(text)
    const list = this.#path === undefined ? document : valueAt(document, this.#path)
    return Array.isArray(list) ? (list as unknown[]) : undefined
  }

  #checkEnd(page: Page, previous: Page | undefined): void {
    const { url, document, lacksList, isLast, adjacent } = page
    const flag = previous?.adjacent.flag ?? previous?.flag
    if (flag !== undefined && lacksList && !isLast && !adjacent.isLast)
      throw pagingInvalid(`${flag} announced another page, but that page has no list`)
    // Some APIs leave out an empty list, so a link alone does not prove that records are missing.
    if (previous?.next !== undefined && lacksList && !this.#saysEnd(page) && !adjacent.isLast)
      this.#workspace.warn(
        `${url.pathname} linked to another page, but that page has no list; records may be missing`,
      )
    const isCounted = (this.#options.pageParam ?? this.#options.offsetParam) !== undefined
    if (isCounted && flag !== undefined && (adjacent.flag ?? page.flag) !== undefined && !this.#saysEnd(page))
      throw pagingInvalid(`${flag} announces more records, but the page is empty`)
    if (this.#path !== undefined && valueAt(document, 'truncated') === true)
      throw pagingInvalid(`The last page of ${url.pathname} says that it is truncated`)
    if (isLast || adjacent.isLast) return
    if (this.#isGap(page)) throw gapInvalid(page)
    const sign =
      this.#path === undefined ? undefined : restSignOf(url, { envelope: document, listPath: this.#path })
    if (sign !== undefined) throw unknownPaging(sign)
    if (page.isPartial && previous === undefined && page.records.length > 0) throw unknownPaging('Status 206')
    const graphSign = this.#path === undefined ? graphSignOf(document) : undefined
    if (graphSign !== undefined)
      throw new Fault(
        'paging-invalid',
        `${graphSign} announces another page, but the response is read as one row`,
        {
          hint: 'Set records to the list, and tokenParam to follow its endCursor. "paging: none" reads one page.',
        },
      )
  }

  /** The stated number of a page, unless the source counts the pages itself. */
  #numberOf({ url, pageNumber, adjacent }: Page): number | undefined {
    const { pageParam } = this.#options
    return pageParam === undefined
      ? (pageNumber ?? adjacent.pageNumber)
      : Number(url.searchParams.get(pageParam))
  }

  /** An API that filters its pages after it has cut them returns empty ones before the last. */
  #isGap(page: Page): boolean {
    const count = page.pageCount ?? page.adjacent.pageCount ?? 0
    const number = this.#numberOf(page)
    // An empty listing may have one page with the number 0.
    return (
      page.records.length === 0 && number !== undefined && Math.max(number, 1) < count && !this.#saysEnd(page)
    )
  }

  #urlAfterGap(url: URL, page: Page): URL | undefined {
    const { pageParam, offsetParam, next: path, tokenParam } = this.#options
    if ((offsetParam ?? path ?? tokenParam) !== undefined || !this.#isGap(page)) return undefined
    const next = withParam(
      url,
      pageParam ?? page.pageName ?? page.adjacent.pageName ?? 'page',
      (this.#numberOf(page) ?? 0) + 1,
    )
    return next.href === url.href ? undefined : next
  }

  #checkTotal({ pathname }: URL, { total = 0, adjacent }: Page): void {
    const highest = Math.max(total, adjacent.total ?? this.#total ?? 0)
    if (this.#rows >= highest) return
    throw pagingInvalid(`${pathname} reports ${highest} records, but its pages ended after ${this.#rows}`)
  }

  #warnOnce(kind: string, message: string): void {
    if (!this.#warned.has(kind)) this.#workspace.warn(message)
    this.#warned.add(kind)
  }

  #accept(page: Page): Batch {
    const { records, total = page.adjacent.total } = page
    const { paging, checkTotal = true } = this.#options
    this.#checkErrors(page)
    for (const list of paging === 'none' ? [] : partialLists(records, checkTotal))
      this.#warnOnce(
        list,
        `Some records have only the first items of "${list}"; read that list with a source of its own`,
      )
    this.#rows += records.length
    this.#total = total ?? this.#total
    return { url: page.url, records, total: checkTotal ? total : undefined }
  }

  #checkErrors({ url, document }: Page): void {
    const { own, others } = errorsOf(document, this.#path)
    const quote = (errors: unknown[]): string => this.#client.excerpt(JSON.stringify(errors), url)
    if (others.length > 0)
      this.#warnOnce('other errors', `${url.pathname} returned errors outside the records: ${quote(others)}`)
    const flag = this.#path === undefined ? undefined : partialFlagOf(document, this.#path)
    if (own.length === 0 && flag === undefined) return
    const sign = own.length > 0 ? `errors: ${quote(own)}` : `"${flag}"`
    throw new Fault('connector-failed', `${url.pathname} returned partial data with ${sign}`, {
      hint: 'Run it again, request smaller pages, or leave out the fields that fail.',
    })
  }

  /** Returns undefined if the API counts its pages from 1. */
  async #pageZero(url: URL): Promise<Page | undefined> {
    const reply = await this.#client.send(url)
    if (reply.status === 500) {
      this.#workspace.warn(
        'Page 0 returned status 500, so reading starts at 1; set the first page under search',
      )
      return undefined
    }
    if ([400, 404, 416, 422].includes(reply.status)) return undefined
    const { text, status } = requireSuccess(reply)
    const document = status === 204 ? [] : parseDataJson(text)
    const hasRecords =
      Array.isArray(document) || this.#path === undefined
        ? !isError(document)
        : Array.isArray(valueAt(document, this.#path))
    const page = hasRecords ? this.#parse(reply) : undefined
    return page?.records.length === 0 ? undefined : page
  }

  #saysEnd(page: Page | undefined): boolean {
    return page !== undefined && (page.isLast || this.#rows >= (page.total ?? Infinity))
  }

  #isPastEnd({ status }: Reply, last: Page | undefined): boolean {
    if (last === undefined || last.more !== undefined) return false
    return [404, 416].includes(status) || ([400, 422].includes(status) && this.#saysEnd(last))
  }

  #parse(reply: Reply): Page {
    const document = reply.status === 204 ? [] : parseDataJson(reply.text)
    const isFirst = this.#pages++ === 0
    if (isFirst && this.#path === undefined) this.#path = this.#findRecords(reply, document)
    const list = this.#path === undefined ? document : valueAt(document, this.#path)
    if (!Array.isArray(list) && isError(document) && !(isFirst && this.#path === undefined))
      throw pagingInvalid(
        `${reply.url.pathname} returned an error instead of records: ${this.#client.excerpt(reply.text, reply.url)}`,
      )
    const isEmpty = reply.status === 204 || list === null || (list === undefined && !isFirst)
    const records = isEmpty ? [] : recordsIn(document, this.#path)
    const envelope = this.#path === undefined ? undefined : document
    const content = { envelope, listPath: this.#path, records, rows: this.#rows + records.length }
    const signals = signalsOf(reply, content)
    const adjacent = adjacentSignalsOf(reply, content)
    return {
      ...signals,
      adjacent,
      isPartial: reply.status === 206 && (signals.total ?? adjacent.total) === undefined,
      shared: signalsOf(reply, { ...content, listPath: undefined }),
      url: reply.url,
      document,
      records,
      lacksList: isEmpty,
    }
  }

  #findRecords(reply: Reply, document: unknown): string | undefined {
    if (!isRecord(document)) return undefined
    const {
      more,
      isLast,
      total,
      isNumbered = false,
    } = signalsOf(reply, { envelope: document, records: [], rows: 0 })
    const lists = listPaths(document).filter((path) => !/links?$/i.test(path))
    const isPaged = more !== undefined || isLast || isNumbered
    const path = listName(document) ?? (isPaged && lists.length === 1 ? lists[0] : undefined)
    if (path === undefined && more !== undefined && lists.length > 1)
      throw new Fault('option-invalid', `The pages have several lists: ${lists.join(', ')}`, {
        hint: 'Set records.',
      })
    const hasOneList = path !== undefined && lists.length <= 1 && (isPaged || total !== undefined)
    if (!hasOneList) reportRecordsChoice(this.#workspace, document)
    return path
  }

  #adjacentUrl(url: URL, { adjacent, flag, isLast, records }: Page): URL | undefined {
    const { pageParam, offsetParam, next: path, tokenParam } = this.#options
    if ((pageParam ?? offsetParam) !== undefined) return undefined
    const hasToken = path === undefined && !isLast && records.length > 0
    const more = adjacent.flag ?? flag ?? (hasToken ? adjacent.more : undefined)
    if (more === undefined) return undefined
    if (path === undefined && tokenParam !== undefined && adjacent.token) {
      const next = withParam(url, tokenParam, adjacent.token)
      if (next.href !== url.href) return next
    }
    throw unknownPaging(more)
  }

  /** A list without signals, such as the authors beside a page of posts, may be paged together with another one. */
  #sharedUrl(url: URL, page: Page): URL | undefined {
    const { pageParam, offsetParam, next: path, tokenParam } = this.#options
    const { shared, adjacent } = page
    const hasSignals = [page, adjacent].some(({ more, isLast }) => more !== undefined || isLast)
    if ((pageParam ?? offsetParam ?? path) !== undefined || hasSignals || this.#saysEnd(page))
      return undefined
    const next =
      tokenParam !== undefined && shared.token ? withParam(url, tokenParam, shared.token) : shared.next
    const isSameEndpoint = next?.origin === page.url.origin && next.pathname === page.url.pathname
    return isSameEndpoint && next.href !== url.href ? next : undefined
  }

  #nextUrl(url: URL, page: Page): URL | undefined {
    const { pageParam, offsetParam, next: path, tokenParam } = this.#options
    const { records, more } = page
    const counter = pageParam ?? offsetParam
    if (counter !== undefined) {
      const step = pageParam === undefined ? records.length : 1
      const hasMore =
        records.length > 0 ||
        (pageParam !== undefined && more !== undefined && this.#rows < (page.total ?? 0))
      return hasMore ? withParam(url, counter, Number(url.searchParams.get(counter)) + step) : undefined
    }
    let { next } = page
    if (path !== undefined) {
      const value = valueAt(page.document, path)
      if (value === undefined && more !== undefined)
        throw pagingInvalid(`The page has no "${path}", which next names, but ${more} announces another page`)
      if (value === undefined && this.#pages === 1 && !this.#saysEnd(page))
        this.#workspace.warn(
          `The first page has no "${path}", so it is the only one; check next if there should be more`,
        )
      if ([undefined, null, '', false].includes(value as string)) return undefined
      const [, text] = encodeValue(value)
      next = tokenParam === undefined ? new URL(text, page.url) : withParam(url, tokenParam, text)
    } else if (tokenParam !== undefined && more !== undefined && valueAt(page.document, more) !== undefined) {
      next = withParam(url, tokenParam, page.token ?? encodeValue(valueAt(page.document, more))[1])
    } else if (next === undefined && more !== undefined) {
      throw unknownPaging(more)
    }
    // A token that stays the same marks the end of a change feed.
    return next?.href === url.href && records.length === 0 ? undefined : next
  }
}

/** Some APIs refuse a page with the status 200. */
function isRefusal(reply: Reply): boolean {
  if (reply.status >= 400) return !isTransient(reply)
  return reply.status === 200 && isError(parseDataJson(reply.text))
}

function isError(document: unknown): boolean {
  if (!isRecord(document)) return false
  const error = document['error'] ?? document['errors']
  return document['ok'] === false || (Array.isArray(error) ? error.length > 0 : Boolean(error))
}

/** Only the user knows whether that is one fixed list, or equal records on each page. */
function fixedList(path: string | undefined): Fault {
  return new Fault('paging-invalid', `"${path}" is the same on every page of another list`, {
    hint: 'Set "paging: none" to read it once, or next to read it from every page.',
  })
}
