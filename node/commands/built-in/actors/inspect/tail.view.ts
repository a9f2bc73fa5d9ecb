// Console output for `tail`.
import { eventText } from '../../../framework/format/event-text.ts'
import type { tail as command } from './tail.ts'
import type { ViewOf } from '../../../framework/define.ts'

export const tail: ViewOf<typeof command> = { print: eventText }
