// Console output for `resume`.
import { resume as resumeCommand } from '../verbs/resume.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const resume: AnyCommand = withView(resumeCommand, {
  print: ({ status, waiting, isNew }, style) =>
    `${style.status(status)}${waiting === 0 ? '' : `, ${waiting} waiting`}${isNew ? '' : ', as before'}`,
})
