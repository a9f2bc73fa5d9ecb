// `troupe avatar check`, which needs no server.
import { defineCliCommand, param } from 'troupe'
import { gradeCode, showGrades } from './avatar/lessons.ts'
import { readCode } from './avatar/program.ts'
import type { CliCommand } from 'troupe'

export const commands: readonly CliCommand[] = [
  defineCliCommand({
    name: 'avatar check',
    summary: 'Check code against the lessons without deploying it.',
    parameters: { code: param.content('JavaScript or WebAssembly file') },
    run: ({ code }) => gradeCode(readCode(code.bytes)),
    render: ({ grades }) => showGrades(grades),
  }),
]
