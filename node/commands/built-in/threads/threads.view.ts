// Console output for `threads`.
import { tableLines } from '../../framework/format/columns.ts'
import { withNode } from '../../framework/format/actor-columns.ts'
import { table } from '../../framework/format/view.ts'
import { timeText } from '../../framework/format/units.ts'
import { blockedText } from '../../framework/dispatch/blocked-thread.ts'
import type { ThreadLine, threads as command } from './threads.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<ThreadLine>[] = [
  { title: 'SLOT', field: 'slot', align: 'right', tint: 'strong' },
  { title: 'ID', field: 'id', align: 'right' },
  { title: 'STATUS', field: 'status' },
  { title: 'ROOTS', field: 'roots', align: 'right' },
  { title: 'ACTORS', field: 'actors', align: 'right' },
  {
    title: 'LOAD',
    field: 'loadShare',
    align: 'right',
    text: ({ loadShare }) => (loadShare === null ? '' : `${Math.round(loadShare * 100)} %`),
  },
  {
    title: 'CPU',
    field: 'cpuMs',
    align: 'right',
    text: ({ cpuMs }) => (cpuMs === null ? '' : timeText(cpuMs)),
  },
  {
    title: 'HEAP MIB',
    field: 'heapMiB',
    align: 'right',
    text: ({ heapMiB }) => (heapMiB === null ? '' : heapMiB.toFixed(1)),
  },
  {
    title: 'READY',
    field: 'readyMs',
    align: 'right',
    text: ({ readyMs }) => (readyMs === null ? '' : timeText(readyMs)),
  },
  { title: 'REPLACED', field: 'replaced', align: 'right' },
]

export const threads: ViewOf<typeof command> = {
  table: table((data) => data.threads, columns),
  print: (data, style) => {
    const lines = tableLines(data.threads, withNode(columns, data.threads), style)
    for (const { node, slot, blockedBy } of data.threads) {
      if (blockedBy === undefined) continue
      const text = `${node === undefined ? '' : `${node}: `}${blockedText(slot, blockedBy)}`
      lines.push(style.paint('warning', style.safe(text, 800)))
    }
    const isAlone = data.threads.length === 1
    const hint = 'All actors run in the main thread; "troupe --threads 2" starts two workers.'
    return [...lines, ...(isAlone ? [style.paint('faint', hint)] : [])].join('\n')
  },
}
