// Estimates which callers and actors cause most of a thread's messages, in bounded memory.
import type { Clock } from '../../contracts/clock.ts'

/** A reading covers the current window and the one before it. */
const windowMs = 30_000
/** A full table drops its less frequent half, so the count of a rare name is too low. */
const tableSize = 256
/** After this many messages in a window, only a sample is counted. */
const exactMessages = 1_024
/** A prime, so that the sample does not keep hitting the same message of a short cycle. */
const sampleEvery = 31

export type Ranking = [name: string, perSecond: number][]

export interface Load {
  readonly callers: Ranking
  readonly actors: Ranking
}

class Window {
  readonly callers = new Map<string, number>()
  readonly actors = new Map<string, number>()
  readonly startMs: number
  noted = 0

  constructor(startMs: number) {
    this.startMs = startMs
  }
}

export class LoadMeter {
  readonly #clock: Clock
  #current: Window
  #previous: Window
  #skipsLeft = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.#current = new Window(clock.now())
    this.#previous = new Window(clock.now())
  }

  /** @param actor none for a command */
  note(
    actor: { readonly path: string } | undefined,
    metadata: Readonly<Record<string, string>> | undefined,
  ): void {
    if (this.#skipsLeft-- > 0) return
    this.#rotate()
    const weight = this.#current.noted++ < exactMessages ? 1 : sampleEvery
    this.#skipsLeft = weight - 1
    const caller = metadata?.['caller']
    if (caller !== undefined) count(this.#current.callers, caller, weight)
    if (actor !== undefined) count(this.#current.actors, actor.path, weight)
  }

  read(): Load {
    this.#rotate()
    const seconds = Math.max(1, (this.#clock.now() - this.#previous.startMs) / 1_000)
    const rates = (table: keyof Load): Ranking =>
      ranked([...this.#previous[table], ...this.#current[table]]).map(([name, sum]) => [name, sum / seconds])
    return { callers: rates('callers'), actors: rates('actors') }
  }

  #rotate(): void {
    const nowMs = this.#clock.now()
    const ageMs = nowMs - this.#current.startMs
    if (ageMs < windowMs) return
    this.#previous = ageMs < 2 * windowMs ? this.#current : new Window(nowMs - windowMs)
    this.#current = new Window(nowMs)
  }
}

/** Sums equal names, and puts the largest first. */
export function ranked(rows: Iterable<Ranking[number]>): Ranking {
  const sums = new Map<string, number>()
  for (const [name, value] of rows) sums.set(name, (sums.get(name) ?? 0) + value)
  return [...sums].toSorted((a, b) => b[1] - a[1])
}

function count(table: Map<string, number>, name: string, weight: number): void {
  table.set(name, (table.get(name) ?? 0) + weight)
  if (table.size > tableSize) for (const [rare] of ranked(table).slice(tableSize / 2)) table.delete(rare)
}
