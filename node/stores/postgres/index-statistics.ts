// Keeps the planner's statistics of the indexes' tables current. Autovacuum comes once a minute at best. Until then the
// planner expects one row from a table that has just grown, and may compare each of its rows with every item.
const firstAnalysisRows = 250

export class IndexStatistics {
  readonly #prefix: string
  readonly #run: (sql: string) => Promise<unknown>
  /** By table, the rows that this node has written. */
  readonly #counts = new Map<string, { written: number; analyzeAt: number }>()

  constructor(prefix: string, run: (sql: string) => Promise<unknown>) {
    this.#prefix = prefix
    this.#run = run
  }

  /** Analyzes a table in the background whenever the number of its written rows has doubled. */
  countWrites(name: string, rows: number): void {
    const count = this.#counts.get(name) ?? { written: 0, analyzeAt: firstAnalysisRows }
    this.#counts.set(name, count)
    count.written += rows
    if (count.written < count.analyzeAt) return
    count.analyzeAt = count.written * 2
    // After a restart, the first writes change little of a large table. Autovacuum makes up for a failure.
    this.#run(`do $analyze$ begin
      if (select reltuples / 10 from pg_class where oid = to_regclass('${this.#prefix}${name}')) <= ${count.written} then
        ${this.#statement(name)};
      end if;
    end $analyze$`).catch(() => undefined)
  }

  async analyze(name: string): Promise<void> {
    await this.#run(this.#statement(name))
  }

  #statement(name: string): string {
    return `analyze (skip_locked) ${this.#prefix}${name}, ${this.#prefix}query_items`
  }
}
