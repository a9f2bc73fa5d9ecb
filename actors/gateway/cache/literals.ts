// Extracts the parts of a prompt that embeddings tend to ignore. A semantic hit needs them to be equal.

/** The cosine similarity that a semantic cache hit needs. */
export const cacheSimilarityDefault = 0.99

const negation = /^(no|not|never|none|nor|without|except|cannot|\p{L}+n['’]t|не|нет|ни|без|кроме|никогда)$/iu

/** Numbers, operators, negations and capitalized words after the first, in order. */
export function literalsOf(prompt: string): string {
  const words = prompt.match(/[\p{L}\p{N}'’_@]+|[-+*/<>=%^#$€£]/gu) ?? []
  return words
    .flatMap((word, index) => {
      if (negation.test(word)) return 'not'
      const isName = index > 0 && word !== 'I' && /\p{Lu}/u.test(word)
      return isName || /[^\p{L}'’]/u.test(word) ? word : []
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
