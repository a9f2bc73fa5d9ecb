// Console output for `tail`.
import { tail as verb } from '../verbs/tail.ts'
import { streaming } from './command.ts'
import { eventText } from './happening-text.ts'
import type { AnyCommand } from './command.ts'

export const tail: AnyCommand = streaming(verb, { record: eventText })
