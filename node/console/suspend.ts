// Console output for `suspend`.
import { suspend as suspendCommand } from '../verbs/suspend.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const suspend: AnyCommand = withView(suspendCommand, {
  print: ({ status, waiting, isNew }, style) =>
    `${style.status(status)}${waiting === 0 ? '' : `, ${waiting} waiting`}${isNew ? '' : ', as before'}`,
})
