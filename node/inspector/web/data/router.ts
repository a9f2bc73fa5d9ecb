// Keeps the current page and its state in the URL fragment: `#/page?key=value`.
import { Store, useStore } from './store.ts'

export type Params = Readonly<Record<string, string | number | undefined>>

const hash = new Store(location.hash)
/** The state of each history entry that has been shown. It tells Back and Forward from a link. */
const visited = 'visited'

/** Each is asked before Back or Forward takes effect, and returns false to stay on the page. */
export const historyGuards: Set<() => boolean> = new Set()

history.replaceState(visited, '')
addEventListener('hashchange', ({ oldURL }) => {
  const isTraversal = history.state === visited && location.hash !== hash.get()
  if (isTraversal && ![...historyGuards].every((mayLeave) => mayLeave()))
    history.pushState(visited, '', oldURL)
  else history.replaceState(visited, '')
  hash.set(location.hash)
})

function parse(fragment: string): { page: string; params: URLSearchParams } {
  const [, page = '', query = ''] = /^#\/([^?]*)\??(.*)$/.exec(fragment) ?? []
  return { page, params: new URLSearchParams(query) }
}

export function usePageId(): string {
  return parse(useStore(hash)).page
}

export function href(page: string, params: Params = {}): string {
  const query = new URLSearchParams()
  for (const [key, value] of Object.entries(params)) if (value !== undefined) query.set(key, String(value))
  return query.size === 0 ? `#/${page}` : `#/${page}?${query.toString()}`
}

export function navigate(page: string, params?: Params): void {
  location.hash = href(page, params)
}

/** Like `useState`, for a parameter of the URL. Changes do not add to the browser's history. */
export function useUrlState(key: string, fallback: string = ''): [string, (value: string) => void] {
  const set = (value: string): void => {
    const { page, params } = parse(location.hash)
    history.replaceState(
      visited,
      '',
      href(page, { ...Object.fromEntries(params), [key]: value === fallback ? undefined : value }),
    )
    hash.set(location.hash)
  }
  return [parse(useStore(hash)).params.get(key) ?? fallback, set]
}
