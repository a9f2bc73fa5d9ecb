// Maps over items with bounded concurrency.

export interface PoolOptions {
  readonly atOnceMax: number
  /** Whether to stop starting new items. */
  isOver(): boolean
}

/** @param work must not reject @returns results in completion order */
export async function* pooled<T, R>(
  things: Iterable<T>,
  work: (thing: T) => Promise<R>,
  { atOnceMax, isOver }: PoolOptions,
): AsyncGenerator<R, void, undefined> {
  const waiting = things[Symbol.iterator]()
  const ended: R[] = []
  let underWay = 0
  let news = Promise.withResolvers<void>()
  const begin = async (thing: T): Promise<void> => {
    ended.push(await work(thing))
    news.resolve()
  }
  for (;;) {
    while (underWay < atOnceMax && !isOver()) {
      const next = waiting.next()
      if (next.done === true) break
      underWay++
      void begin(next.value)
    }
    if (underWay === 0) return
    await news.promise
    news = Promise.withResolvers()
    for (const result of ended.splice(0)) {
      underWay--
      yield result
    }
  }
}
