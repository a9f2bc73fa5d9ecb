// Reads paged JSON APIs and posts rows to them.
import { Fault } from 'troupe'
import { RecordWriter } from '../../data/records.ts'
import { jsonLines } from '../../formats/json.ts'
import { ApiClient, requireSuccess } from './client.ts'
import { Listing } from './listing.ts'
import { ListedRecords } from './listed-records.ts'
import { isRecord } from '../../data/json.ts'
import { listingsOf, postOf } from './requests.ts'
import { SavedPages } from './saved-pages.ts'
import { cursorText, withNestedFields } from './cursor-value.ts'
import { ShiftDetector } from './shift-detector.ts'
import type { Row } from '../../data/columns.ts'
import type { Driver, ReadContext, ReadResult } from '../connector.ts'
import type { ClientOptions, Reply } from './client.ts'
import type { PagingOptions } from './listing.ts'
import type { Repeats } from './shift-detector.ts'

interface HttpOptions extends ClientOptions, PagingOptions {
  readonly path?: string | undefined
  readonly search?: Readonly<Record<string, string | string[]>>
  readonly cursor?: string
  readonly cursorKey?: readonly string[]
  readonly cursorCheck?: boolean
  readonly cursorParam?: string
  readonly cursorFilter?: string
}

type List = () => Listing

/** Before a longer wait, the pages are stored, so that a restart of the node does not spend the quota again. */
const briefWaitMs = 2000
/** Tries to read a listing that keeps changing. */
const listingTries = 3

export const http: Driver<HttpOptions> = {
  async read(options, context) {
    const { workspace, typing, loadId } = context
    await using saved = loadId === undefined ? undefined : new SavedPages(context)
    await saved?.load()
    async function waitForQuota(delayMs: number): Promise<void> {
      if (delayMs > briefWaitMs) await saved?.save()
      await workspace.waitFor(`the rate limit of ${new URL(options.url).host}`, delayMs)
    }
    const client = new ApiClient(options, workspace.signal, saved && waitForQuota)
    const send = async (url: URL): Promise<Reply> =>
      options.body === undefined
        ? client.send(url)
        : { ...(await client.send(...postOf(url, options.body))), url }
    const request = (url: URL): Promise<Reply> => workspace.responseOf(url.host, send(url))
    const pages = {
      send: (url: URL) => saved?.through(url, () => request(url)) ?? request(url),
      excerpt: client.excerpt.bind(client),
    }
    const list: List = () => new Listing(pages, options, workspace)
    if (context.parents === undefined)
      return { ...(await readListing(list, options, context)), startedMs: saved?.startedMs }
    const writer = new RecordWriter(workspace)
    await addChildren(list, writer, options, context)
    return { table: await writer.finish(typing) }
  },

  async write(options, table, { workspace, loadId }) {
    const client = new ApiClient(options, workspace.signal)
    let offset = 0
    for await (const lines of jsonLines(workspace, table)) {
      const post = { body: `[${lines.join(',')}]`, id: `${loadId}:${offset}` }
      const url = firstUrl(options)
      requireSuccess(await workspace.responseOf(url.host, client.send(url, post)))
      offset += lines.length
    }
  },
}

interface Reading {
  readonly detector: ShiftDetector
  readonly records: ListedRecords
  readonly pages: number
  readonly filledPages: number
}

/** The API does not return the records below the cursor again, so a record that the cursor has passed is lost. */
function isUnchecked({ cursorParam, cursorCheck }: HttpOptions): boolean {
  return cursorParam !== undefined && cursorCheck !== true
}

async function readListing(list: List, options: HttpOptions, context: ReadContext): Promise<ReadResult> {
  for (let tries = 1; tries <= listingTries; tries++) {
    const writer = new RecordWriter(context.workspace)
    const reading = await readPages(list(), options, context, writer)
    const { detector, records } = reading
    if (!needsConfirmation(reading, options, context))
      return await resultOf(reading, writer, options, context)
    const again = await readPages(list(), options, context)
    const isConfirmed = records.remainIn(again.records, detector.hasDeferred)
    // A reading with signs of a shift is delivered anyway, because it does not advance the cursor.
    if (isConfirmed || detector.evidence !== undefined)
      return await resultOf({ ...reading, isConfirmed }, writer, options, context)
    context.workspace.log('Records left the listing while it was read, so others may have been skipped')
  }
  throw new Fault(
    'paging-invalid',
    `Records left ${firstUrl(options).pathname} during each of ${listingTries} readings, so others may be missing`,
    {
      hint: 'Run it again, or set "cursorCheck: true", which finds skipped records in the next run. If the records have no id, set cursorKey.',
    },
  )
}

/** A deletion between two pages skips a record without any sign, and new records can hide its effect on the total. */
function needsConfirmation(reading: Reading, options: HttpOptions, { limit }: ReadContext): boolean {
  const { detector, records, pages } = reading
  // A counter's last request may have had no page.
  const isCounted = (options.pageParam ?? options.offsetParam) !== undefined && options.paging !== 'none'
  const isPaged = records.size > 0 && (pages > 1 || isCounted)
  const mayBeWhole = detector.evidence === undefined || detector.hasOnlyGrown
  return isUnchecked(options) && isPaged && mayBeWhole && records.size < (limit ?? Infinity)
}

async function readPages(
  listing: Listing,
  options: HttpOptions,
  context: ReadContext,
  writer?: RecordWriter,
): Promise<Reading> {
  const { cursor, limit = Infinity } = context
  const url = firstUrl(options)
  if (cursor !== undefined && options.cursorParam !== undefined)
    url.searchParams.set(options.cursorParam, cursorText(cursor, options.cursorFilter))
  const nested = [options.cursor ?? context.cursorField ?? '', ...(options.cursorKey ?? [])].filter((name) =>
    name.includes('.'),
  )
  const detector = new ShiftDetector(context.position as Repeats | undefined, {
    key: options.cursorKey,
    fallbackKey: context.upsertKey,
    // Only a source with a cursor can deliver a deferred record in its next run.
    defersEqual: options.cursor !== undefined,
  })
  const records = new ListedRecords()
  let filledPages = 0
  let pages = 0
  for await (const page of listing.read(url)) {
    pages++
    await detector.checkForMove(page, listing)
    for (const record of detector.add(page)) {
      if (isUnchecked(options)) records.add(detector.identityOf(record))
      writer?.add(withNestedFields(record, nested))
    }
    if (page.records.length > 0) filledPages++
    if (writer !== undefined && writer.rows >= limit) break
  }
  return { detector, records, pages, filledPages }
}

async function resultOf(
  { detector, filledPages, isConfirmed = false }: Reading & { readonly isConfirmed?: boolean },
  writer: RecordWriter,
  options: HttpOptions,
  { workspace, typing, position }: ReadContext,
): Promise<ReadResult> {
  if (filledPages > 1 && detector.lacksIds && isUnchecked(options))
    workspace.warn(
      'The records have no id, so an edit between two pages can skip a record unnoticed; set cursorKey to the fields that identify a record',
    )
  const result = { table: await writer.finish(typing), position: detector.repeats }
  const { hasOnlyGrown, idField } = detector
  // A rejected row changes the positions of the rows after it.
  const outdatedRows = workspace.firstRejected === undefined ? detector.outdatedRows : []
  if (isConfirmed) return { ...result, shift: { isConfirmed, idField, outdatedRows: [] } }
  if (detector.evidence === undefined) return result
  const hasOutdated = detector.outdatedRows.length > 0
  const mayRepeat = !detector.defersEqual && (detector.lacksIds || hasOutdated)
  // A busy API grows during every reading.
  const isUsual = hasOnlyGrown && (position as Repeats | undefined)?.hasGrown === true && !hasOutdated
  workspace[isUsual ? 'log' : 'warn'](
    `The listing changed while it was read (${detector.evidence}), so records may be missing until the next run, which reads these pages again${mayRepeat ? '. This run may have read a record twice' : ''}`,
  )
  return { ...result, shift: { idField, outdatedRows } }
}

async function addChildren(
  list: List,
  writer: RecordWriter,
  options: HttpOptions,
  context: ReadContext,
): Promise<void> {
  for await (const { path, parent } of listingsOf(options.path, context)) {
    const records = await readChildren(list, firstUrl({ ...options, path }), context)
    for (const record of records)
      writer.add({ ...(isRecord(record) ? record : { value: record }), ...parent })
    if (records.length === 0) addChildless(writer, parent, context)
    if (writer.rows >= (context.limit ?? Infinity)) return
  }
}

/** The next run may not have this parent, so a listing that has shifted is read again at once. */
async function readChildren(
  list: List,
  url: URL,
  { workspace, limit = Infinity }: ReadContext,
): Promise<unknown[]> {
  let repeats: Repeats | undefined
  for (let reading = 1; ; reading++) {
    const detector = new ShiftDetector(repeats)
    const children = []
    for await (const page of list().read(url)) {
      for (const record of detector.add(page)) children.push(record)
      if (children.length >= limit) return children
    }
    if (detector.evidence === undefined) return children
    repeats = detector.repeats
    if (reading < listingTries) continue
    const report = detector.hasOnlyGrown && detector.outdatedRows.length === 0 ? 'warn' : 'alertOfLoss'
    workspace[report]("A parent's listing kept changing while it was read, so records may be missing")
    workspace.log(`The changing listing is ${url.pathname}`)
    return children
  }
}

/** A row with only the parent's columns makes a sink with `parent` delete the children of earlier runs. */
function addChildless(
  writer: RecordWriter,
  parent: Row,
  { workspace, typing, replacesChildren = [] }: ReadContext,
): void {
  if (typing.previous === undefined || !replacesChildren.includes(true)) return
  if (replacesChildren.includes(false))
    return workspace.warn(
      `The listing of ${JSON.stringify(parent)} is empty, but its stored rows stay, because not every sink of this source has a parent`,
    )
  writer.add(parent)
}

export function firstUrl({
  url: base,
  path,
  search = {},
}: Pick<HttpOptions, 'url' | 'path' | 'search'>): URL {
  const url = new URL(base)
  if (path !== undefined) {
    const prefix = url.pathname.replace(/\/?$/, '/')
    const [pathname = '', query] = path.replace(/^\//, '').split('?')
    url.pathname = prefix + pathname
    for (const [name, value] of new URLSearchParams(query)) url.searchParams.append(name, value)
    if (!url.pathname.startsWith(prefix)) {
      throw new Fault('path-denied', `The path "${path}" leads out of the base URL`, {
        hint: 'Remove ".." from it.',
      })
    }
  }
  for (const [name, value] of Object.entries(search)) {
    url.searchParams.delete(name)
    for (const each of [value].flat()) url.searchParams.append(name, each)
  }
  return url
}
