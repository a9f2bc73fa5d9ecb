// A live list that grows page by page, without losing or repeating a row when others are inserted, moved or deleted.
//
// Each page is a watch. After its first result it is watched again with its end fixed by `until`, and the next page begins
// at that same cursor, so the pages always cover the list without a gap. A page that outgrows its limit is split in two.
// The list keeps its last value while any page is loading.
import { loading } from './live.ts'
import type { Live, LiveState } from './live.ts'

export interface PageBounds {
  readonly after: string | undefined
  readonly until: string | undefined
}

/** A query's result, or what a read has made of one. */
export interface Page<Row> {
  readonly rows: readonly Row[]
  readonly next: string | null
}

/** What `watchQuery` or `watchRead` returns for one page. */
export type PageWatch<Row> = Pick<Live<Page<Row>>, 'state' | 'subscribe' | 'caughtUp' | 'close'>

export interface PagesState<Row> extends LiveState<readonly Row[]> {
  readonly hasMore: boolean
  readonly isLoadingMore: boolean
}

export const noPages: PagesState<never> = { ...loading, hasMore: false, isLoadingMore: false }

interface OpenPage<Row> extends PageBounds {
  readonly live: PageWatch<Row>
  /** Its last result reached the end of the list, so that all of its rows are shown. */
  wasWhole: boolean
}

export class LivePages<Row extends { readonly key: string }> {
  /** Replaced at each change. */
  state: PagesState<Row> = noPages
  readonly #watch: (bounds: PageBounds) => PageWatch<Row>
  readonly #pages: OpenPage<Row>[] = []
  readonly #listeners = new Set<(state: PagesState<Row>) => void>()
  /** A row has left its page, and the other pages are being asked whether it has moved to them. */
  #confirming: Promise<void> | undefined

  /** @internal */
  constructor(watch: (bounds: PageBounds) => PageWatch<Row>) {
    this.#watch = watch
    this.#pages.push(this.#open(undefined, undefined))
  }

  /** Calls `listener` after each change of `state`. Returns a function that removes it. */
  subscribe(listener: (state: PagesState<Row>) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Adds the next page. Does nothing at the end of the list, or while the previous one is loading. */
  loadMore(): void {
    const end = this.#pages.at(-1)?.until
    if (end === undefined || this.state.isLoadingMore) return
    this.#pages.push(this.#open(end, undefined))
    this.#set({ ...this.state, isLoadingMore: true })
  }

  /** As `Live.caughtUp`. */
  async caughtUp(): Promise<void> {
    await this.#catchUpPages()
    while (this.#confirming !== undefined) await this.#confirming
  }

  close(): void {
    this.#listeners.clear()
    for (const { live } of this.#pages.splice(0)) live.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #open(after: string | undefined, until: string | undefined): OpenPage<Row> {
    const page = { after, until, live: this.#watch({ after, until }), wasWhole: false }
    page.live.subscribe((state) => this.#changed(page, state))
    return page
  }

  get #isBounded(): boolean {
    return this.#pages[0]?.until !== undefined
  }

  #restart(): void {
    for (const { live } of this.#pages.splice(0, Infinity, this.#open(undefined, undefined))) live.close()
    this.#set(noPages)
  }

  #changed(page: OpenPage<Row>, { status, value, error }: LiveState<Page<Row>>): void {
    const index = this.#pages.indexOf(page)
    if (index < 0) return
    // The caller has changed, and the previous user's rows must not stay visible. Nor do that user's page bounds fit.
    if (status === 'loading' && error === undefined) {
      if (this.#isBounded) return this.#restart()
      this.#set(noPages)
    }
    // A release or a user's preference has changed the list's order, and with it the meaning of the cursors.
    if (error?.code === 'query-invalid' && this.#isBounded && this.state.value !== undefined)
      return this.#restart()
    const next = value?.next ?? undefined
    if (next !== undefined && next !== page.until) {
      const hasShownMore = page.until !== undefined || page.wasWhole
      this.#pages.splice(
        index,
        1,
        this.#open(page.after, next),
        ...(hasShownMore ? [this.#open(next, page.until)] : []),
      )
      // The rows after the split were shown, however many have been inserted before them.
      const rest = hasShownMore ? this.#pages[index + 1] : undefined
      if (rest !== undefined) rest.wasWhole = true
      page.live.close()
    } else if (value !== undefined) page.wasWhole = true
    this.#publish(false)
  }

  /** @param isConfirmed all pages have been read since a row was missed */
  #publish(isConfirmed: boolean): void {
    const states = this.#pages.map(({ live }) => live.state)
    const failed = states.find(({ status }) => status === 'failed')
    if (failed !== undefined) return this.#set({ ...noPages, status: 'failed', error: failed.error })
    const { error } = states.find((state) => state.error !== undefined) ?? {}
    if (error !== undefined)
      return this.#set({ ...this.state, status: this.state.value ? 'stale' : 'loading', error })
    if (
      states.length === 0 ||
      states.some(({ status }) => status === 'loading') ||
      this.#confirming !== undefined
    )
      return
    const rows = new Map(states.flatMap(({ value }) => value?.rows ?? []).map((row) => [row.key, row]))
    const lacksRows = this.state.value?.some(({ key }) => !rows.has(key)) === true
    if (states.length > 1 && lacksRows && !isConfirmed) this.#confirming = this.#confirm()
    else if (lacksRows && rows.size === 0 && this.#isBounded) this.#restart()
    else
      this.#set({
        ...noPages,
        status: 'live',
        value: [...rows.values()],
        hasMore: this.#pages.at(-1)?.until !== undefined,
      })
  }

  async #confirm(): Promise<void> {
    await this.#catchUpPages()
    this.#confirming = undefined
    this.#publish(true)
  }

  /** Also waits for the pages that replace one meanwhile. */
  async #catchUpPages(): Promise<void> {
    for (
      let pages = this.#pages;
      pages.length > 0;
      pages = this.#pages.filter(
        ({ live }) => live.state.status === 'loading' && live.state.error === undefined,
      )
    )
      await Promise.all(pages.map(({ live }) => live.caughtUp()))
  }

  #set(state: PagesState<Row>): void {
    this.state = state
    for (const listener of this.#listeners) listener(state)
  }
}
