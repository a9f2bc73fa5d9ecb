// Counts HTTP requests over all threads that serve them.

/** One thread's requests, in shared memory: those in progress, then the completed ones by the status's first digit. */
export class ThreadCounts {
  readonly cells: Float64Array

  constructor(cells: Float64Array = new Float64Array(new SharedArrayBuffer(48))) {
    this.cells = cells
  }

  begin(): void {
    this.add(0, 1)
  }

  /** @param status absent if this thread sent no HTTP response */
  end(status?: number): void {
    this.add(0, -1)
    if (status !== undefined) this.add(Math.floor(status / 100), 1)
  }

  add(cell: number, by: number): void {
    this.cells[cell] = (this.cells[cell] ?? 0) + by
  }
}

export class RequestCounts {
  /** The main thread's. */
  readonly own: ThreadCounts = new ThreadCounts()
  readonly #all = new Set([this.own])

  /** HTTP requests and WebSocket calls in progress. */
  get active(): number {
    return this.completed(0)
  }

  /** @param digit the first of the status */
  completed(digit: number): number {
    return this.#all.values().reduce((sum, { cells }) => sum + (cells[digit] ?? 0), 0)
  }

  addWorker(): ThreadCounts {
    const counts = new ThreadCounts()
    this.#all.add(counts)
    return counts
  }

  /** Keeps the completed requests of a worker that has ended. */
  removeWorker(counts: ThreadCounts): void {
    this.#all.delete(counts)
    for (const [digit, count] of counts.cells.entries()) if (digit > 0) this.own.add(digit, count)
  }
}
