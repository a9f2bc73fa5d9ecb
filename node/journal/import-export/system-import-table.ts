// An import's bookkeeping, in a temporary database that moves to disk as it grows.
import type { DatabaseSync, StatementSync } from 'node:sqlite'

export interface LinePlace {
  readonly text: string
  readonly number: number
}

export interface ActorProgress {
  /** Sequence number in the file minus that in the journal. */
  shift: number
  /** Number of the last record in the journal, as far as it is known. */
  seq: number
  epoch: number
  /** True while the lines match records that were already present. */
  isKnown: boolean
}

export class ImportTable {
  readonly #database: DatabaseSync = new (process.getBuiltinModule('node:sqlite').DatabaseSync)('')
  readonly #statements = new Map<string, StatementSync>()

  constructor() {
    this.#database.exec(`
      PRAGMA journal_mode = OFF;
      CREATE TABLE actors (id TEXT PRIMARY KEY, progress TEXT) WITHOUT ROWID;
      CREATE TABLE wakes (id TEXT PRIMARY KEY, ms REAL) WITHOUT ROWID;
      CREATE TABLE deferred (id TEXT, number INTEGER, text TEXT, PRIMARY KEY (id, number));
      BEGIN`)
  }

  setProgress(id: string, progress: ActorProgress): void {
    this.#sql('REPLACE INTO actors VALUES (?, ?)').run(id, JSON.stringify(progress))
  }

  progressOf(id: string): ActorProgress | undefined {
    const row = this.#sql('SELECT progress FROM actors WHERE id = ?').get(id)
    return row && (JSON.parse(row['progress'] as string) as ActorProgress)
  }

  setWake(id: string, wakeMs: number): void {
    this.#sql('REPLACE INTO wakes VALUES (?, ?)').run(id, wakeMs)
  }

  wakeOf(id: string): number {
    return Number(this.#sql('SELECT ms FROM wakes WHERE id = ?').get(id)?.['ms'] ?? Infinity)
  }

  defer(id: string, { number, text }: LinePlace): void {
    this.#sql('INSERT INTO deferred VALUES (?, ?, ?)').run(id, number, text)
  }

  /** Removes and returns the actor's deferred lines, in the order of the file. */
  *takeDeferred(id: string): Generator<LinePlace> {
    const first = this.#sql('SELECT number, text FROM deferred WHERE id = ? ORDER BY number LIMIT 1')
    for (let row = first.get(id); row !== undefined; row = first.get(id)) {
      const place = { number: Number(row['number']), text: row['text'] as string }
      this.#sql('DELETE FROM deferred WHERE id = ? AND number = ?').run(id, place.number)
      yield place
    }
  }

  close(): void {
    this.#database.close()
  }

  #sql(text: string): StatementSync {
    const statement = this.#statements.get(text) ?? this.#database.prepare(text)
    this.#statements.set(text, statement)
    return statement
  }
}
