// Recognizes text that was read as Windows-1252 but is in another Latin code page.
import { isAscii } from 'node:buffer'
import { Fault } from 'troupe'
import { decodeBytes } from './decode-bytes.ts'

const windows1252 = new TextDecoder('windows-1252')
const lower = '[a-zß-öø-ÿšžœ]'
const letter = '[a-zA-ZÀ-ÖØ-öø-ÿšžœŠŽŒŸ]'
const consonant = '[b-df-hj-np-tv-xzB-DF-HJ-NP-TV-XZ]'
const misplaced = new RegExp(
  [
    // Bytes that Windows-1252 lacks.
    '[\u0081\u008D\u008F\u0090\u009D]',
    // Symbols in words: D¹browa, Wroc³aw, Micha³, Bucureºti, £ukasz, ¯ory.
    `(?<=${letter})[£¥¹¾¼¿¡±¶¯ˆ˜‡‰ƒ‚„‹›](?!(?<=£)(?:[mk]|bn)\\b)${letter}`,
    `(?<=${letter})(?<!m)³${letter}|(?<=${letter}(?:[aiouyó]|we))³`,
    `(?<=${lower})º${lower}|£[óêu¹]|[¯¿³]ó|¯${lower}`,
    // Capitals in words: cafŽ, ZŸrich, itÕs.
    `(?<=${lower})[ŠŽŸŒÕ]|(?<=${letter})[ŠŽŒÕ]${lower}|Ÿ${lower}`,
    // Sequences that Western languages lack: Œwiêto, Dvoøák, Kšln.
    `[Œœ][wæ]|œci|ø[áí]|(?<=(?<!${letter})${consonant})š${consonant}`,
    // Czech, Croatian and Turkish: Èeská, mìsto, Petroviæ, Eskiþehir.
    `[Èè][áí]|Èe|(?<=[mv])ìs|(?<=[vjkšžè]i)æ(?!${letter})|(?<=${lower})þ(?:[klmtü]|eh|(?!${letter}))|[ýü]þ|ð[ýü]`,
  ].join('|'),
  'y',
)
/** The characters beyond ASCII that are examined. */
const sampleSize = 10_000
/** Western text has a few typing errors and formulas that look like another code page. */
const toleratedShare = 0.02

export class CodePageCheck {
  #examined = 0
  #misplaced = 0
  #example: string | undefined

  get hasEnough(): boolean {
    return this.#examined >= sampleSize
  }

  add(bytes: Uint8Array): this {
    if (this.hasEnough || isAscii(bytes)) return this
    const text = decodeBytes(windows1252, bytes)
    for (const { index } of text.matchAll(/\P{ASCII}/gu).take(sampleSize)) {
      this.#examined++
      misplaced.lastIndex = index
      if (!misplaced.test(text)) continue
      this.#misplaced++
      this.#example ??= text
        .slice(Math.max(0, index - 10), index + 20)
        .replaceAll(/\p{Cc}/gu, ' ')
        .trim()
    }
    return this
  }

  /** Throws `file-invalid` if the text so far is implausible. */
  verify(): void {
    if (this.#misplaced <= this.#examined * toleratedShare) return
    throw new Fault(
      'file-invalid',
      `The file is not UTF-8, and its encoding is unknown: windows-1252 would give "${this.#example}"`,
      {
        hint: 'Save it as UTF-8, or set encoding (--encoding), such as windows-1250, macintosh or windows-1252.',
      },
    )
  }
}
