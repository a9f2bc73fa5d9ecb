// Translates a lesson, and separates its task from its explanation.

interface LessonWords {
  readonly title: string
  readonly text: string
  readonly hints: readonly string[]
}

export interface ShownLesson extends LessonWords {
  /** From the heading "Your task" on. Empty if the lesson has no such heading. */
  readonly task: string
}

/** Paragraphs, and code blocks with their empty lines. */
const blocks = /^```[^]*?^```$|^.+(?:\n.+)*/gm

/** A lesson is translated only if all of its paragraphs are, so one that a teacher wrote or changed stays as it is. */
export function showLesson(
  { title, text, hints }: LessonWords,
  translate: (text: string) => string,
): ShownLesson {
  const found = [...text.matchAll(blocks)]
  const isKnown = found.every(([block]) => block.startsWith('```') || translate(block) !== block)
  const convert = (words: string): string => (isKnown ? translate(words) : words)
  const taskStart =
    found.find(([block]) => /^#+ Your task$/m.test(block) && block.startsWith('#'))?.index ?? text.length
  return {
    title: convert(title),
    text: text.slice(0, taskStart).replaceAll(blocks, convert),
    task: text.slice(taskStart).replaceAll(blocks, convert),
    hints: hints.map(convert),
  }
}
