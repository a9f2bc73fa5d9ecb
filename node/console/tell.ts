// Console output for `tell`.
import { tell as tellCommand } from '../verbs/tell.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const tell: AnyCommand = withView(tellCommand, { print: () => '' })
