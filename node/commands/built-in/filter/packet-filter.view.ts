// Console output for the `filter` commands.
import type { FilterList } from './packet-filter.ts'
import { sizeText } from '../../framework/format/units.ts'
import { tableLines } from '../../framework/format/columns.ts'
import type { View } from '../../framework/format/view.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { SourceLine } from '../../../cluster/filter/packet-filter.ts'
import type { Style } from '../../framework/format/style.ts'

const columns: readonly Column<SourceLine>[] = [
  { title: 'SOURCE', field: 'source', tint: 'strong' },
  { title: 'PEERS', field: 'peers', text: ({ peers }) => peers.join(' ') },
  { title: 'ACTION', field: 'isBlocked', text: ({ isBlocked }) => (isBlocked ? 'drop' : 'pass') },
  { title: 'PACKETS', field: 'packets', align: 'right' },
  { title: 'BYTES', field: 'bytes', align: 'right', text: ({ bytes }) => sizeText(bytes) },
]

export const filter: View<FilterList> = { print }

function print({ filters }: FilterList, style: Style): string {
  return filters
    .flatMap(({ node, unavailable, interface: device, sources }) =>
      unavailable === null
        ? [style.safe(`${node} filters ${device}`, 200), ...tableLines(sources, columns, style)]
        : [style.safe(`The packet filter is unavailable on ${node}: ${unavailable}.`, 500)],
    )
    .join('\n')
}
