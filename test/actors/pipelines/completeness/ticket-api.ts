// An API of tickets that is sorted by their last change. It refuses parameters that it does not know.
import { api } from '../fixtures.ts'
import type { ServerResponse } from 'node:http'

const pageSize = 5
const timeAt = (day: number): string => new Date(Date.UTC(2020, 0, 1 + day)).toISOString()

export const styles = {
  link: { cursor: 'updated', cursorParam: 'since' },
  jira: {
    records: 'issues',
    cursor: 'fields.updated',
    cursorParam: 'jql',
    cursorFilter: 'updated >= {cursor:ms}',
  },
  odata: { records: 'value', cursor: 'updated', cursorParam: '$filter', cursorFilter: 'updated ge {cursor}' },
}
const filters = {
  link: /^(\S+Z)$/,
  jira: /^updated >= (\d{13})$/,
  odata: /^updated ge (\d{4}-\d\d-\d\dT[\d:.]+Z)$/,
}

/** `before` sees each request first, and answers it by writing a status. Three tickets share each time at first. */
export async function ticketApi(
  style: keyof typeof styles,
  before: (response: ServerResponse, start: number) => unknown,
  order: 1 | -1 = 1,
) {
  const tickets = Array.from({ length: 23 }, (_, id) => ({
    id,
    edits: 0,
    updated: timeAt(Math.floor(id / 3)),
  }))
  let today = 100
  const url = await api(({ url: { searchParams } }, response) => {
    const {
      startAt = '0',
      [styles[style].cursorParam]: filter,
      ...unknown
    } = Object.fromEntries(searchParams)
    const since = filter === undefined ? '1' : filters[style].exec(filter)?.[1]
    if (since === undefined || Object.keys(unknown).length > 0) return void response.writeHead(400)
    const start = Number(startAt)
    before(response, start)
    if (response.headersSent) return {}
    const all = tickets
      .filter(({ updated }) => Date.parse(updated) >= (Number(since) || Date.parse(since)))
      .toSorted((a, b) => order * a.updated.localeCompare(b.updated))
    const page = all.slice(start, start + pageSize)
    searchParams.set('startAt', String(start + pageSize))
    const next = start + pageSize < all.length ? `/?${searchParams.toString()}` : undefined
    if (style === 'odata') return { value: page, '@odata.nextLink': next }
    if (style === 'jira') {
      const issues = page.map(({ id, edits, updated }) => ({
        id,
        edits,
        fields: { updated: updated.replace('Z', '+0000') },
      }))
      return { startAt: start, total: all.length, issues }
    }
    if (next !== undefined) response.setHeader('link', `<${next}>; rel="next"`)
    return page
  })
  return {
    url,
    rows: () => tickets.map(({ id, edits }) => ({ id, edits })),
    edit(id: number): void {
      tickets[id] = { id, edits: tickets[id]!.edits + 1, updated: timeAt(today++) }
    },
  }
}

export const spentQuota = (seconds: number) => ({ 'x-ratelimit-remaining': 0, 'x-ratelimit-reset': seconds })
