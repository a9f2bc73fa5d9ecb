// Locates JSON syntax errors, since `JSON.parse` does not always report a position.

/** The first invalid character. */
export interface JsonSyntaxError {
  /** From 1. */
  readonly column: number
  /** Description of the error. */
  readonly what: string
}

type Expected = 'value' | 'value-or-end' | 'name' | 'name-or-end' | 'colon' | 'more' | 'nothing'

const number = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const word = /true|false|null/y
const space = /[ \t\r\n]*/y

/** Call only with text that `JSON.parse` has rejected. */
export function locateJsonError(text: string): JsonSyntaxError {
  return new JsonScanner(text).findError()
}

class JsonScanner {
  readonly #text: string
  readonly #open: ('{' | '[')[] = []
  #at = 0
  #expected: Expected = 'value'

  constructor(text: string) {
    this.#text = text
  }

  findError(): JsonSyntaxError {
    for (;;) {
      this.#at += this.#length(space)
      if (this.#at >= this.#text.length) return this.#here('the line ends too early')
      if (!this.#step(this.#text[this.#at] ?? '')) return this.#here(this.#describe())
    }
  }

  #here(what: string): JsonSyntaxError {
    return { column: this.#at + 1, what }
  }

  #describe(): string {
    const character = this.#text[this.#at]
    return character === undefined ? 'the line ends too early' : `unexpected ${JSON.stringify(character)}`
  }

  /** Consumes one token, or returns false with the cursor at the error. */
  #step(first: string): boolean {
    switch (this.#expected) {
      case 'colon':
        return this.#take(first === ':', 'value')
      case 'more':
        return this.#more(first)
      case 'name':
      case 'name-or-end':
        if (first === '}' && this.#expected === 'name-or-end') return this.#close()
        return first === '"' && this.#string() && this.#expect('colon')
      case 'value':
      case 'value-or-end':
        if (first === ']' && this.#expected === 'value-or-end') return this.#close()
        return this.#value(first)
      case 'nothing':
        return false
    }
  }

  #more(first: string): boolean {
    const open = this.#open.at(-1)
    if (first === ',') return this.#take(true, open === '{' ? 'name' : 'value')
    return first === (open === '{' ? '}' : ']') && this.#close()
  }

  #value(first: string): boolean {
    if (first === '{' || first === '[') {
      this.#open.push(first)
      return this.#take(true, first === '{' ? 'name-or-end' : 'value-or-end')
    }
    if (first === '"') return this.#string() && this.#expect(this.#behindValue())
    const length = this.#length(/[-\d]/.test(first) ? number : word)
    this.#at += length
    return length > 0 && this.#expect(this.#behindValue())
  }

  #close(): boolean {
    this.#open.pop()
    return this.#take(true, this.#behindValue())
  }

  #behindValue(): Expected {
    return this.#open.length === 0 ? 'nothing' : 'more'
  }

  #take(isFit: boolean, next: Expected): boolean {
    if (!isFit) return false
    this.#at++
    return this.#expect(next)
  }

  #expect(next: Expected): boolean {
    this.#expected = next
    return true
  }

  /** Consumes a string, stopping at an invalid character. */
  #string(): boolean {
    const text = this.#text
    for (this.#at++; this.#at < text.length; this.#at++) {
      const character = text[this.#at] ?? ''
      if (character === '"') {
        this.#at++
        return true
      }
      if (character < ' ') return false
      if (character !== '\\') continue
      this.#at++
      const escaped = text[this.#at] ?? ''
      if (escaped === 'u' && /^[\da-fA-F]{4}$/.test(text.slice(this.#at + 1, this.#at + 5))) this.#at += 4
      else if (escaped === '' || !'"\\/bfnrt'.includes(escaped)) return false
    }
    return false
  }

  #length(pattern: RegExp): number {
    pattern.lastIndex = this.#at
    return pattern.exec(this.#text)?.[0].length ?? 0
  }
}
