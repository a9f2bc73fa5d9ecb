// Parses and validates a lesson file.
import * as v from 'valibot'
import { parse as parseYaml, parseDocument, visit } from 'yaml'
import { finite, flag, list, object, parse } from '../../shared/schemas.ts'
import { isRecord, messageOf } from '../../shared/values.ts'
import { academyTextMax, clean, decodeFile, fail } from '../text.ts'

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

const notText = 'must be text; write it on the lines after "|"'
const text = v.pipe(v.string(notText), v.regex(/\S/, 'is missing'))
const trimmed = v.pipe(text, v.trim())
const upTo = (max: number) => v.pipe(text, v.maxLength(max, `must have at most ${max} characters`))

const lessonSchema = object({
  format: v.optional(v.literal(1, 'must be 1')),
  title: v.pipe(upTo(80), v.transform(clean)),
  order: v.optional(finite, 1_000),
  text: v.pipe(upTo(4 * academyTextMax), v.trim()),
  demo: v.exactOptional(text),
  starter: v.nullish(v.union([v.literal(''), text], notText), ''),
  hints: v.nullish(list(trimmed, lessonListMax), []),
  scene: text,
  solution: text,
  mistakes: v.nullish(
    list(v.object({ code: text, feedback: trimmed }, 'must have code and feedback'), lessonListMax),
    [],
  ),
  onDeploy: v.nullish(flag, false),
  needsTravel: v.nullish(flag, false),
})

export function invalidLesson(file: string, problem: string): never {
  return fail(
    'lesson-invalid',
    clean(`${file}: ${problem}`),
    'Correct it. The last valid version stays in use.',
  )
}

export function exampleOf(lesson: Lesson): string {
  return /^```(?:js|javascript)\r?\n([^]*?)^```/m.exec(lesson.text)?.[1] ?? ''
}

/** Reads YAML or JSON. Throws a fault that names the file and field. */
export function parseLesson(id: string, bytes: Uint8Array, file: string): Lesson {
  const { format: _, ...lesson } = parse(lessonSchema, parseFields(bytes, file), (path, problem) => {
    // Teachers count the entries of a list from 1.
    const field = path.map((key) => (typeof key === 'number' ? key + 1 : key)).join('.')
    return invalidLesson(file, `"${field}" ${problem}`)
  })
  return { id, ...lesson }
}

function parseFields(bytes: Uint8Array, file: string): Record<string, unknown> {
  if (bytes.length > lessonFileBytesMax) invalidLesson(file, `it has more than ${lessonFileBytesMax} bytes`)
  const source = decodeFile(bytes, file)
  let value: unknown
  try {
    value = parseYaml(source, { logLevel: 'error' })
  } catch (error) {
    invalidLesson(file, `not valid YAML: ${messageOf(error)}`)
  }
  visit(parseDocument(source), {
    Scalar(_, { type, value: plain, range }) {
      if (type === 'PLAIN' && /^ +#\S/.test(source.slice(range?.[1])))
        invalidLesson(file, `the # after "${String(plain)}" starts a comment; put the text in quotes`)
    },
  })
  if (!isRecord(value)) invalidLesson(file, 'it must have fields such as "title: …"')
  return value
}
