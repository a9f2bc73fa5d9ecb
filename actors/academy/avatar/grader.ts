// Checks submitted code on a trusted node, outside the main thread.
import { defineActor } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { gradeCode } from './lessons.ts'
import type { Signed } from 'troupe/identity'
import type { Code } from './protocol.ts'

export const graderPath = 'academy/grader'

export const grader = defineActor('academy-grader', {
  on: {
    grade(self, signed: Signed) {
      const { code, heapBytes } = JSON.parse(clusterKey(self).verify('academy grade', signed)) as {
        code: Code
        heapBytes: number
      }
      return gradeCode(code, heapBytes)
    },
  },
})
