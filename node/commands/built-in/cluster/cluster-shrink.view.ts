// Console output for `cluster shrink`.
import type { clusterShrink as command } from './cluster-shrink.ts'
import type { ViewOf } from '../../framework/define.ts'

const undoWarning =
  'A restart of those nodes undoes this, and so does a lost lease before "cluster finalize". With compatibility "0.8", they stay retired.'

export const clusterShrink: ViewOf<typeof command> = {
  isNo: ({ waitingFor }) => waitingFor !== null,
  print({ remaining, waitingFor, isRetired, endingRoots = [] }, style) {
    if (waitingFor !== null) return `Still waiting for ${style.safe(waitingFor, 1_000)}. Repeat the command.`
    const names = style.safe(remaining.join(', '), 300)
    const ending = `These per-node actors end with their nodes, and only those journals have their records: ${style.safe(endingRoots.join(', '), 1_000)}`
    return [
      `${style.paint('good', `${style.characters.ok} shrunk`)}  the cluster continues on ${names}; stop the other nodes`,
      ...(endingRoots.length === 0 ? [] : [ending]),
      ...(isRetired ? [] : [style.paint('warning', undoWarning)]),
    ].join('\n')
  },
}
