// Parses and validates a lesson file.
import { parse, parseDocument, visit } from 'yaml'
import { academyTextMax, clean, decodeFile, fail, messageOf } from '../text.ts'

/** Bytes of an academy lesson file. */
export const lessonFileBytesMax: number = 16 * 1024
/** Hints of a lesson, and its examples of mistakes. */
const lessonListMax = 10

export interface Lesson {
  readonly id: string
  readonly title: string
  /** Its place in the course. */
  readonly order: number
  /** Markdown. */
  readonly text: string
  /** A scene for the first JavaScript block of the text. */
  readonly demo?: string
  readonly starter: string
  readonly hints: readonly string[]
  /** JavaScript that lists what happens in the private room, and the checks. */
  readonly scene: string
  readonly solution: string
  /** Wrong answers, each with a part of the feedback that it must get. */
  readonly mistakes: readonly { readonly code: string; readonly feedback: string }[]
  /** Whether each deployment is checked against it. */
  readonly onDeploy: boolean
  /** Whether an avatar must also have moved to another node while it ran the answer. */
  readonly needsTravel: boolean
}

const fields =
  'format title order text demo starter hints scene solution mistakes onDeploy needsTravel'.split(' ')

export function invalidLesson(file: string, problem: string): never {
  return fail(
    'lesson-invalid',
    clean(`${file}: ${problem}`),
    'Correct it. The last valid version stays in use.',
  )
}

export function exampleOf({ text }: Lesson): string {
  return /^```(?:js|javascript)\r?\n([^]*?)^```/m.exec(text)?.[1] ?? ''
}

/** Reads YAML or JSON. Throws a fault that names the file and field. */
export function parseLesson(id: string, bytes: Uint8Array, file: string): Lesson {
  const given = parseFields(bytes, file)
  const reject = (field: string, problem: string): never => invalidLesson(file, `"${field}" ${problem}`)
  const unknown = Object.keys(given).find((key) => !fields.includes(key))
  if (unknown !== undefined) reject(unknown, `is not one of the fields ${fields.join(', ')}`)
  const text = (field: string, value: unknown = given[field]): string =>
    typeof value === 'string' && value.trim() !== ''
      ? value
      : reject(field, (value ?? '') === '' ? 'is missing' : 'must be text; write it on the lines after "|"')
  const flag = (field: string, value: unknown = given[field] ?? false): boolean =>
    typeof value === 'boolean' ? value : reject(field, 'must be true or false')
  const list = (field: string, value: unknown = given[field] ?? []): unknown[] =>
    Array.isArray(value) && value.length <= lessonListMax
      ? value
      : reject(field, `must be a list of up to ${lessonListMax} entries`)
  const { format = 1, order = 1_000, starter } = given
  if (format !== 1) reject('format', 'must be 1')
  if (text('title').length > 80) reject('title', 'must have at most 80 characters')
  if (text('text').length > 4 * academyTextMax)
    reject('text', `must have at most ${4 * academyTextMax} characters`)
  return {
    id,
    title: clean(text('title')),
    order: typeof order === 'number' && Number.isFinite(order) ? order : reject('order', 'must be a number'),
    text: text('text').trim(),
    ...(given['demo'] !== undefined && { demo: text('demo') }),
    starter: (starter ?? '') === '' ? '' : text('starter'),
    hints: list('hints').map((hint, index) => text(`hints.${index + 1}`, hint ?? '').trim()),
    scene: text('scene'),
    solution: text('solution'),
    mistakes: list('mistakes').map((entry, index) => {
      const { code = '', feedback = '' } = Object(entry) as Record<string, unknown>
      const field = `mistakes.${index + 1}`
      return { code: text(`${field}.code`, code), feedback: text(`${field}.feedback`, feedback).trim() }
    }),
    onDeploy: flag('onDeploy'),
    needsTravel: flag('needsTravel'),
  }
}

function parseFields(bytes: Uint8Array, file: string): Record<string, unknown> {
  if (bytes.length > lessonFileBytesMax) invalidLesson(file, `it has more than ${lessonFileBytesMax} bytes`)
  const source = decodeFile(bytes, file)
  let value: unknown
  try {
    value = parse(source, { logLevel: 'error' })
  } catch (error) {
    invalidLesson(file, `not valid YAML: ${messageOf(error)}`)
  }
  visit(parseDocument(source), {
    Scalar(_, { type, value: text, range }) {
      if (type === 'PLAIN' && /^ +#\S/.test(source.slice(range?.[1])))
        invalidLesson(file, `the # after "${String(text)}" starts a comment; put the text in quotes`)
    },
  })
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    invalidLesson(file, 'it must have fields such as "title: …"')
  return value as Record<string, unknown>
}
