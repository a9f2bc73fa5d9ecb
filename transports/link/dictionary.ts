// Interns strings as small ids for one direction of a lane, so that each path crosses the wire once.

/** Interned strings per lane. When the ids run out, the dictionary is reset. */
export const dictionaryTextsMax = 65_536
/** Characters of the paths and names that one link's reader keeps: a full dictionary of the longest paths. */
export const dictionaryCharactersMax = 33_554_432
/** Strings per record. */
const recordTexts = 3

/** An object that caches its id in the most recently used dictionary. */
export interface Numbered {
  readonly path: string
  /** The dictionary, undefined before the first use. */
  dictionary: object | undefined
  /** Valid only for that dictionary and generation. */
  number: number
  generation: number
}

/** The sender's side. Ids start at 1; 0 means none. */
export class Dictionary {
  #numbers = new Map<string, number>()
  readonly #onDefine: (number: number, text: string) => void
  readonly #onForget: () => void
  #generation = 0
  #lastName = ''
  #lastNumber = 0

  /**
   * @param on.define sends a string and its id, before any record that uses it
   * @param on.forget sends a reset; the old ids stay valid until it returns
   */
  constructor(on: { define: (number: number, text: string) => void; forget: () => void }) {
    this.#onDefine = on.define
    this.#onForget = on.forget
  }

  /** The id of a party's path, cached on the party so that use with a single wire needs one lookup. */
  ofParty(party: Numbered): number {
    if (party.dictionary === this && party.generation === this.#generation) return party.number
    const number = this.of(party.path)
    party.dictionary = this
    party.number = number
    party.generation = this.#generation
    return number
  }

  /** The id of a message name. The last name is cached because it usually repeats. */
  ofName(name: string): number {
    if (name === this.#lastName) return this.#lastNumber
    const number = this.of(name)
    this.#lastName = name
    this.#lastNumber = number
    return number
  }

  of(text: string): number {
    const known = this.#numbers.get(text)
    if (known !== undefined) return known
    const number = this.#numbers.size + 1
    this.#numbers.set(text, number)
    this.#onDefine(number, text)
    return number
  }

  /** Ids by string for the current generation. */
  get numbers(): ReadonlyMap<string, number> {
    return this.#numbers
  }

  /** Call before interning a record's strings, because a reset must not happen between them. */
  makeRoom(): void {
    if (this.#numbers.size + recordTexts <= dictionaryTextsMax) return
    this.#onForget()
    // Replace the map instead of clearing it: unsent batches still refer to the old one.
    this.#numbers = new Map()
    this.#generation++
    this.#lastName = ''
    this.#lastNumber = 0
  }
}
