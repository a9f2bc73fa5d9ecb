// Extracts the parts of a prompt that embeddings tend to ignore. A semantic hit needs them to be equal.

/** The cosine similarity that a semantic cache hit needs. */
export const cacheSimilarityDefault = 0.99

const negation = /^(no|not|never|none|nor|without|except|cannot|\p{L}+n['’]t|не|нет|ни|без|кроме|никогда)$/iu

/** Prepositions, conjunctions and pronouns that change the question but hardly move its vector. */
const relationWords = new Set(
  `from by before after since until above below over under between and or my our your his her its their he she they
   из от до после перед над под между и или мой наш твой ваш его её их он она они`.split(/\s+/),
)
/** Any other character may be unknown to the embedding model, which then gives different words one vector. */
const plainWord = /^[\p{sc=Latin}\p{sc=Cyrillic}'’]+$/u

/** Numbers, symbols, negations, relation words, words in other scripts and capitalized words after the first, in order. */
export function literalsOf(prompt: string): string {
  const words = prompt.normalize().match(/[\p{L}\p{M}\p{N}'’_@]+|[-*/%#&\p{S}]/gu) ?? []
  return words
    .flatMap((word, index) => {
      if (negation.test(word)) return 'not'
      if (relationWords.has(word.toLowerCase())) return word.toLowerCase()
      const isName = index > 0 && word !== 'I' && /\p{Lu}/u.test(word)
      return isName || !plainWord.test(word) ? word : []
    })
    .join(' ')
}

/** Detects "miles to kilometres" against "kilometres to miles", whose embeddings are almost equal. */
export function hasSameWordOrder(first: string, second: string): boolean {
  const [a, b] = [wordsOf(first), wordsOf(second)]
  return [...a].filter((word) => b.has(word)).join() === [...b].filter((word) => a.has(word)).join()
}

function wordsOf(text: string): Set<string> {
  return new Set(text.toLowerCase().match(/\p{L}{3,}/gu))
}
