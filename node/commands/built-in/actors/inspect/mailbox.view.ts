// Console output for `mailbox`.
import { omittedLines, tableLines } from '../../../framework/format/columns.ts'
import { table } from '../../../framework/format/view.ts'
import { valueLine } from '../../../framework/format/value.ts'
import type { QueuedMessage, mailbox as command } from './mailbox.ts'
import type { Column } from '../../../framework/format/columns.ts'
import type { ViewOf } from '../../../framework/define.ts'

const columns: readonly Column<QueuedMessage>[] = [
  { title: '#', field: 'position', align: 'right' },
  { title: 'KIND', field: 'kind' },
  { title: 'MESSAGE', field: 'message', tint: 'strong' },
  {
    title: 'PAYLOAD',
    field: 'payload',
    text: ({ payload }, style) => (payload === null ? '' : valueLine(payload, style)),
  },
  { title: 'FROM', field: 'from' },
]

export const mailbox: ViewOf<typeof command> = {
  table: table(({ messages }) => messages, columns),
  print({ waiting, stashed, messagesMax, offers, messages }, style) {
    const aside = `${stashed === 0 ? '' : `, ${stashed} stashed`}${offers === 0 ? '' : `, ${offers} senders blocked`}`
    const head = `${waiting} of ${messagesMax} messages queued${aside}`
    const left = waiting - messages.length
    const more = messages.length === 0 ? [] : omittedLines(left, 'more; see them with --peek', style)
    return [head, ...tableLines(messages, columns, style), ...more].join('\n')
  },
}
