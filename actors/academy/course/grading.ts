// Checks code against lessons, by playing each one's scene in a private room.
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { explainError, explainWrongLetter, explainWrongResult } from '../avatar/explain.ts'
import { loadProgram } from '../avatar/program.ts'
import { handlers } from '../avatar/protocol.ts'
import { clean, fail } from '../text.ts'
import { exampleOf, invalidLesson } from './lesson.ts'
import { playScene } from './play-scene.ts'
import { PrivateRoom } from './private-room.ts'
import { loadScene } from './scene.ts'
import type { Code, Handler } from '../avatar/protocol.ts'
import type { Lesson } from './lesson.ts'
import type { Problem } from './play-scene.ts'
import type { Frame } from './replay.ts'
import type { Scene } from './scene.ts'

/** How often a new lesson's solution is checked, since its scene draws random values. */
const solutionRuns = 5

export interface Grade {
  readonly lesson: string
  readonly isPassed: boolean
  readonly feedback: string
  /** What the code printed in the last step. */
  readonly output?: readonly string[]
  /** The steps of a submitted answer or of an example. */
  readonly replay?: readonly Frame[]
}

export interface CodeReport {
  readonly handlers: readonly Handler[]
  readonly grades: readonly Grade[]
}

export type Exercise = Pick<Lesson, 'id' | 'scene'>

/** Throws the sandbox's fault, with an explanation, if the code does not load. */
export async function gradeCode(
  code: Code,
  lessons: readonly Exercise[],
  heapBytes?: number,
): Promise<CodeReport> {
  const program = await loadProgram(code, heapBytes).catch(async (error: unknown) => {
    if (!Fault.is(error)) throw error
    return fail(error.code, await explainError(error.message, code), error.hint)
  })
  const found = handlers.filter((name) => program.has(name))
  const grades: Grade[] = []
  for (const lesson of lessons) {
    const { replay: _, ...grade } = await gradeLesson(code, lesson, heapBytes)
    grades.push(grade)
  }
  return { handlers: found, grades }
}

/** An error in the code is feedback, not a fault. */
export async function gradeLesson(
  code: Code,
  { id, scene: source }: Exercise,
  heapBytes?: number,
): Promise<Grade> {
  const scene = await loadScene(source)
  const room = new PrivateRoom(code, heapBytes)
  const problem = await playScene(scene, room, code)
  const record = { output: room.output.logs.slice(0, 20), replay: room.frames }
  if (problem === undefined) return { lesson: id, isPassed: true, feedback: 'Passed.', ...record }
  const cause = (await isCausedByRestart(problem, scene, code, heapBytes))
    ? 'The node crashed before this step. Only memory survived, with the timers: your variables began again.'
    : ''
  room.record('failed', problem.facts)
  const advice = (problem.advice ?? '') === '' ? explainWrongResult(code) : problem.advice
  const explanation = [problem.facts, cause, advice].filter(Boolean).join(' ')
  const letter = explainWrongLetter(code, problem.facts) ?? ''
  const feedback = clean(explanation.includes(letter) ? explanation : `${explanation} ${letter}`)
  return { lesson: id, isPassed: false, feedback, ...record }
}

/** Plays the scene again without its restarts. */
async function isCausedByRestart(
  { step }: Problem,
  scene: Scene,
  code: Code,
  heapBytes?: number,
): Promise<boolean> {
  const played = scene.steps.slice(0, scene.steps.indexOf(step) + 1)
  const steps = played.filter(({ name }) => name !== 'restart')
  if (steps.length === played.length || step.name === 'restart') return false
  return (await playScene({ ...scene, steps }, new PrivateRoom(code, heapBytes), code)) === undefined
}

/** Throws `lesson-invalid` unless the solution and the example pass, and the starter code and the mistakes do not. */
export async function verifyLesson(lesson: Lesson, file: string): Promise<void> {
  const grade = (source: string, field: 'scene' | 'demo' = 'scene'): Promise<Grade> =>
    gradeLesson({ language: 'javascript', source }, { id: lesson.id, scene: lesson[field] ?? '' }).catch(
      (error: unknown) =>
        invalidLesson(
          file,
          `"${field}" failed: ${messageOf(error)
            .replace(/^scene:(\d)/, 'line $1')
            .replace(/^scene: /, '')}`,
        ),
    )
  for (let run = 0; run < solutionRuns; run++) {
    const { isPassed, feedback } = await grade(lesson.solution)
    if (!isPassed) invalidLesson(file, `"solution" does not pass: ${feedback}`)
  }
  const demo = lesson.demo === undefined ? undefined : await grade(exampleOf(lesson), 'demo')
  if (demo?.isPassed === false)
    invalidLesson(file, `the example in "text" does not pass "demo": ${demo.feedback}`)
  if ((await grade(lesson.starter)).isPassed) invalidLesson(file, '"starter" already passes')
  for (const [index, { code, feedback: wanted }] of lesson.mistakes.entries()) {
    const { isPassed, feedback } = await grade(code)
    if (isPassed || !feedback.includes(wanted))
      invalidLesson(file, `"mistakes.${index + 1}" gets other feedback: ${feedback}`)
  }
}

export function showGrades(grades: readonly Grade[]): string {
  return grades.map(({ lesson, feedback }) => `${lesson}: ${feedback}`).join('\n')
}
