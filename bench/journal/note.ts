// Event payloads of the `journal` suite: objects for actors, and equally sized bytes for the baselines.
import { randomBytes } from 'node:crypto'

export type NoteSize = '100' | '1k'

/** The payload of an event. */
export interface Note {
  readonly index: number
  readonly text: string
}

/** Distinct texts: enough to exceed any compression window. */
const textsMax = 4_096
/** JSON overhead of a note with a six-digit index. */
const fieldsBytes = 27

const bytesOf: Readonly<Record<NoteSize, number>> = { '100': 100, '1k': 1_024 }

/** Generates random, incompressible notes. */
export class Notes {
  readonly #texts: readonly string[]
  readonly #bodies: readonly Uint8Array[]

  constructor(size: NoteSize) {
    const bytes = bytesOf[size]
    this.#texts = pool(
      (length) => randomBytes(length).toString('base64').slice(0, length),
      bytes - fieldsBytes,
    )
    this.#bodies = pool((length): Uint8Array => randomBytes(length), bytes)
  }

  make(index: number): Note {
    return { index, text: this.#texts[index % textsMax] ?? '' }
  }

  bytes(index: number): Uint8Array {
    return this.#bodies[index % textsMax] ?? none
  }
}

const none = new Uint8Array()

function pool<T>(make: (length: number) => T, length: number): T[] {
  return Array.from({ length: textsMax }, () => make(length))
}
