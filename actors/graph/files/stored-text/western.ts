// Recognizes Windows-1252 text whose bytes are also valid in UTF-8 or look like Windows-1251.
import { TextDecoder } from '@exodus/bytes/encoding.js'

const windows1252 = new TextDecoder('windows-1252')
const mark = '[…’“”–—™®»\u00A0]'
/** Other first bytes start the letters and signs that UTF-8 text usually has next to Latin letters. */
const capital = '[ÈÉËÍÒ-Ý]'
const possibleEnding = new RegExp(`(?:(?<![a-z])${capital}|ß|[àäåèé]${mark})${mark}$`)
const likelyEnding = new RegExp(`(?:[A-Z]{2}${capital}|[a-z]ß|[a-z][àèé][…™®\u00A0])${mark}$`)

/**
 * Counts the characters of a text that was decoded as UTF-8, by what they say about its encoding. An accented letter
 * and a punctuation mark of Windows-1252 can form a valid character: `É®` is `ɮ`.
 */
export class Utf8Evidence {
  /** Characters that Windows-1252 does not explain. */
  genuine = 0
  /** Characters that are plausible in both encodings. */
  #doubtful = 0
  /** Characters that make sense only as the end of a Western word. */
  #accidental = 0
  #tail = ''

  /** Takes the next piece of the text, and stops counting at `enough` genuine characters. */
  add(piece: string, enough = 1): this {
    const text = this.#tail + piece
    for (const { 0: character, index } of piece.matchAll(/[^\p{ASCII}\uFFFD]/gu)) {
      if (this.genuine >= enough) break
      const start = index + this.#tail.length
      const before = text.slice(Math.max(0, start - 2), start)
      const western = before + windows1252.decode(Buffer.from(character))
      if (likelyEnding.test(western)) this.#accidental++
      else if (possibleEnding.test(western) && !/[^\p{ASCII}\uFFFD]$/u.test(before)) this.#doubtful++
      else this.genuine++
    }
    this.#tail = text.slice(-2)
    return this
  }

  /** The encoding of a text that is valid UTF-8 throughout. */
  get encoding(): 'utf-8' | 'windows-1252' {
    return this.#accidental > 0 && this.genuine + this.#doubtful === 0 ? 'windows-1252' : 'utf-8'
  }
}

/** A single letter, Nordic and German letters, and sequences that in Windows-1251 would put й where no word has it. */
const accentedLetters = /^(?:.|(?=.*ö)[åäöüß]{3,}|(?:æøå)+|ää|öö|àèìòù)$|éè|[áâãäçñ]é(?!î)/i

/** Whether bytes above 127, read as Latin-1, are Western letters such as `ÅÄÖ` that spell no Cyrillic word. */
export function isAccentedLetters(run: string): boolean {
  return accentedLetters.test(run.replaceAll(/^[\x84\x91\x93«\xa0]+|[\x85\x92-\x94»\xa0]+$/g, ''))
}
