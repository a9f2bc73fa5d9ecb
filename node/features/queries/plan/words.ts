// Splits text into the words that an index stores and a query looks for, in the same way for every store.

/** The segmenter's time grows faster than the length of its input. */
const pieces = /[\p{L}\p{N}\p{M}]{1,2000}/gu
/** The boundaries of these scripts' words depend on their context, so a query could find others than the text has. */
const ideographs = /([\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}ー]+)/u
/** Soft hyphens and word joiners. */
const invisible = /[\u00ad\u2060]/g

let segmenter: Intl.Segmenter | undefined

/** Distinct and case-folded. Chinese and Japanese give each character, and each pair of neighbours. */
export function wordsOf(text: string): string[] {
  const words = new Set<string>()
  for (const [piece] of text.replaceAll(invisible, '').normalize('NFKC').matchAll(pieces)) {
    // Going through upper case also makes "ß" equal "ss".
    const folded = piece.toLowerCase().toUpperCase().toLowerCase().replaceAll('i\u0307', 'i')
    if (/^[a-z\d]+$/.test(folded)) words.add(folded)
    else for (const run of folded.split(ideographs)) for (const word of split(run)) words.add(word)
  }
  return [...words]
}

function split(run: string): string[] {
  if (ideographs.test(run))
    return Array.from(run).flatMap((one, index, all) => [one, one + (all[index + 1] ?? '')])
  segmenter ??= new Intl.Segmenter('en', { granularity: 'word' })
  return Array.from(segmenter.segment(run), ({ segment }) => segment)
}
