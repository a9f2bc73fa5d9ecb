// Console output for `tail`.
import { tail as command } from '../../../admin/inspect/tail.ts'
import { streaming } from '../../command.ts'
import { eventText } from '../../format/event-text.ts'
import type { AnyCommand } from '../../command.ts'

export const tail: AnyCommand = streaming(command, { record: eventText })
