// Buffers text rows in a temporary file, so that DuckDB can read what JavaScript produced in constant memory.
import { appendFileSync, writeFileSync } from 'node:fs'
import { quoteText } from './columns.ts'
import type { TextRow } from './columns.ts'

/** Bytes in one row of a pipeline table. */
export const rowBytesMax: number = 16 * 1024 * 1024

export class Spool {
  readonly #file: string
  #pending = ''
  rows = 0

  constructor(file: string) {
    this.#file = file
    writeFileSync(file, '')
  }

  /** The write is synchronous, which gives event-driven producers backpressure. */
  add(row: Readonly<TextRow>): void {
    this.#pending += `{"v":${JSON.stringify(row)}}\n`
    this.rows++
    if (this.#pending.length > 256 * 1024) this.#flush()
  }

  /** A relation with the text columns `c0`, `c1`, and so on. Short rows are padded with nulls. */
  relation(width: number): string {
    this.#flush()
    const columns = Array.from({ length: width }, (_, index) => `v[${index + 1}] AS c${index}`)
    return `(SELECT ${columns.join(', ')} FROM read_json(${quoteText(this.#file)}, columns = {v: 'VARCHAR[]'},
      format = 'newline_delimited', maximum_object_size = ${rowBytesMax}))`
  }

  #flush(): void {
    appendFileSync(this.#file, this.#pending)
    this.#pending = ''
  }
}
