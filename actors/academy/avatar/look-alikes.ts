// Finds Cyrillic and Greek letters that look like Latin ones. On a Russian keyboard, с and c even share a key.
import { lineAt, maskComments } from './source-scan.ts'

const foreign = 'аеорсухкіјѕАВЕКМНОРСТХУІЈЅοναικρΑΒΕΖΗΙΚΜΝΟΡΤΥΧ'
const latin = 'aeopcyxkijsABEKMHOPCTXYIJSovaikpABEZHIKMNOPTYX'
const foreignLetter = new RegExp(`[${foreign}]`, 'g')
const latinLooking = new RegExp(`^[a-zA-Z${foreign}]+$`)

interface LookAlike {
  readonly word: string
  readonly advice: string
  /** The word in Latin letters. */
  readonly meant: string
}

const toLatin = (text: string): string =>
  text.replaceAll(foreignLetter, (letter) => latin.charAt(foreign.indexOf(letter)))

/** The words that look Latin but are not. Some are real words of another language. */
function findLookAlikes(source: string): LookAlike[] {
  const found = new Map<string, LookAlike>()
  for (const { 0: word, index } of maskComments(source)
    .replaceAll(/\\[nrt]/g, '  ')
    .matchAll(/\p{L}+/gu)) {
    const [letter] = word.match(foreignLetter) ?? []
    if (letter === undefined || !latinLooking.test(word) || found.has(word)) continue
    const alphabet = /\p{sc=Greek}/u.test(letter) ? 'Greek' : 'Cyrillic'
    found.set(word, {
      word,
      advice: `On line ${lineAt(source, index)}, ${word} has the ${alphabet} letter ${letter}, which only looks like the Latin ${toLatin(letter)}. Type the word again with the English keyboard layout.`,
      meant: toLatin(word),
    })
  }
  return [...found.values()]
}

const russianKeys = 'йцукенгшщзфывапролдячсмить'
const englishKeys = 'qwertyuiopasdfghjklzxcvbnm'

/** Explains the first word of `code` whose keys give one of the `names` in the English layout. */
export function explainLayout(code: string, names: readonly string[]): string | undefined {
  // The key of the full stop gives ю.
  for (const [word] of code.matchAll(/[а-эя]{3,}/giu)) {
    const keys = word
      .toLowerCase()
      .replaceAll(/./g, (letter) => englishKeys[russianKeys.indexOf(letter)] ?? letter)
    const meant = names.find((name) => name.toLowerCase() === keys)
    if (meant !== undefined)
      return `${word} is ${meant} in the Russian keyboard layout. Switch to the English layout, and type it again.`
  }
  return undefined
}

/**
 * Explains the first look-alike word that mixes alphabets, or whose Latin spelling is among the `expected` words.
 * @param failed the text that has failed; words outside it are ignored
 */
export function explainLookAlike(source: string, failed: string, expected: string): string | undefined {
  const failedWords = new Set(failed.match(/\p{L}+/gu))
  const expectedWords = new Set(expected.match(/\p{L}+/gu))
  return findLookAlikes(source).find(
    ({ word, meant }) => failedWords.has(word) && (/[a-z]/i.test(word) || expectedWords.has(meant)),
  )?.advice
}
