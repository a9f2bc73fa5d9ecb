// Runs code that belongs to no avatar, on a trusted node and outside the main thread.
import { defineActor } from 'troupe'
import { loadProgram, runHandler } from '../avatar/program.ts'
import { gradeCode, gradeLesson, verifyLesson } from './grading.ts'
import { tryCode } from './trial.ts'
import type { AvatarEvent, Code, Environment } from '../avatar/protocol.ts'
import type { Exercise } from './grading.ts'
import type { Lesson } from './lesson.ts'
import type { TrialInput } from './trial.ts'

export const graderPath = 'academy/grader'
export const graderOptions = { timeoutMs: 30_000 }

/** Bytes of the `memory` of an NPC or location, as JSON. */
const entityMemoryBytesMax = 4_096

interface Submission {
  readonly code: Code
  readonly heapBytes: number
}

export const grader = defineActor('academy-grader', {
  internal: true,
  on: {
    grade(_, request: Submission & { lessons?: readonly Exercise[] }) {
      const { code, lessons = [], heapBytes } = request
      return gradeCode(code, lessons, heapBytes)
    },
    submit(_, request: Submission & { lesson: Exercise }) {
      const { code, lesson, heapBytes } = request
      return gradeLesson(code, lesson, heapBytes)
    },
    try(_, request: Submission & { input: TrialInput }) {
      const { code, input, heapBytes } = request
      return tryCode(code, input, heapBytes)
    },
    verify(_, request: { lesson: Lesson; file: string }) {
      const { lesson, file } = request
      return verifyLesson(lesson, file)
    },
    async runEntity(
      _,
      request: { source: string; event: AvatarEvent; memory: string; environment: Environment },
    ) {
      const { source, event, memory, environment } = request
      const program = await loadProgram({ language: 'javascript', source })
      return runHandler(program, event, { memory, timers: [] }, environment, entityMemoryBytesMax)
    },
  },
})
