// Console output for `cluster shrink`.
import type { clusterShrink as command } from './cluster-shrink.ts'
import type { ViewOf } from '../../framework/define.ts'

const undoWarning = 'A restart of those nodes undoes this.'
const floorWarning =
  'Fewer than three nodes remain, so the cluster has one voter, and accepts writes on one disk if it has no second. Join more nodes to survive the loss of one.'

export const clusterShrink: ViewOf<typeof command> = {
  isNo: ({ waitingFor }) => waitingFor !== null,
  print({ remaining, waitingFor, isRetired, endingRoots, uncopiedRoots, endsFloor }, style) {
    if (waitingFor !== null) return `Still waiting for ${style.safe(waitingFor, 1_000)}. Repeat the command.`
    const names = style.safe(remaining.join(', '), 300)
    const listed = (text: string, roots: readonly string[]): string[] =>
      roots.length === 0 ? [] : [`${text}: ${style.safe(roots.join(', '), 1_000)}`]
    const copied = endingRoots.filter((root) => !uncopiedRoots.includes(root))
    return [
      `${style.paint('good', `${style.characters.ok} shrunk`)}  the cluster continues on ${names}; stop the other nodes`,
      ...listed(
        'These per-node actors end, and a new node of the same name continues from their records',
        copied,
      ),
      ...listed(
        'These per-node actors end, and only the journals of their nodes have their records',
        uncopiedRoots,
      ),
      ...(endsFloor ? [style.paint('warning', floorWarning)] : []),
      ...(isRetired ? [] : [style.paint('warning', undoWarning)]),
    ].join('\n')
  },
}
