// Console output for `tell`.
import { tell as tellCommand } from '../verbs/tell.ts'
import { answering } from './command.ts'
import type { AnyCommand } from './command.ts'

export const tell: AnyCommand = answering(tellCommand, { print: () => '' })
