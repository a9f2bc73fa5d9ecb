// Reads paged JSON APIs and posts rows to them.
import { Fault } from 'troupe'
import { RecordWriter } from '../../data/records.ts'
import { jsonLines } from '../../formats/json.ts'
import { ApiClient, requireSuccess } from './client.ts'
import { Listing } from './listing.ts'
import { isRecord } from '../../data/json.ts'
import { listingsOf, postOf } from './requests.ts'
import { SavedPages } from './saved-pages.ts'
import type { Row } from '../../data/columns.ts'
import type { Driver, ReadContext } from '../connector.ts'
import type { ClientOptions, Reply } from './client.ts'
import type { PagingOptions } from './listing.ts'

interface HttpOptions extends ClientOptions, PagingOptions {
  readonly path?: string | undefined
  readonly search?: Readonly<Record<string, string | string[]>>
  readonly cursorParam?: string
}

export const http: Driver<HttpOptions> = {
  async read(options, context) {
    const { workspace, cursor, limit = Infinity, typing, loadId } = context
    const writer = new RecordWriter(workspace)
    const client = new ApiClient(options, workspace.signal)
    await using saved = loadId === undefined ? undefined : new SavedPages(context)
    await saved?.load()
    const request = async (url: URL): Promise<Reply> =>
      options.body === undefined
        ? client.send(url)
        : { ...(await client.send(...postOf(url, options.body))), url }
    const pages = {
      send: (url: URL) => saved?.through(url, () => request(url)) ?? request(url),
      excerpt: client.excerpt.bind(client),
    }
    for await (const { path, parent } of listingsOf(options.path, context)) {
      const rowsBefore = writer.rows
      const url = firstUrl({ ...options, path })
      if (cursor !== undefined && options.cursorParam !== undefined)
        url.searchParams.set(options.cursorParam, cursor.value)
      for await (const records of new Listing(pages, options, workspace).read(url)) {
        for (const record of records)
          writer.add(parent ? { ...(isRecord(record) ? record : { value: record }), ...parent } : record)
        if (writer.rows >= limit) break
      }
      if (parent !== undefined && writer.rows === rowsBefore) addChildless(writer, parent, context)
      if (writer.rows >= limit) break
    }
    return { table: await writer.finish(typing) }
  },

  async write(options, table, { workspace, loadId }) {
    const client = new ApiClient(options, workspace.signal)
    let offset = 0
    for await (const lines of jsonLines(workspace, table)) {
      const post = { body: `[${lines.join(',')}]`, id: `${loadId}:${offset}` }
      requireSuccess(await client.send(firstUrl(options), post))
      offset += lines.length
    }
  },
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

function firstUrl({ url: base, path, search = {} }: HttpOptions): URL {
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
