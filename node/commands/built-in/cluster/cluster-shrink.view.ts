// Console output for `cluster shrink`.
import type { clusterShrink as command } from './cluster-shrink.ts'
import type { ViewOf } from '../../framework/define.ts'

export const clusterShrink: ViewOf<typeof command> = {
  isNo: ({ waitingFor }) => waitingFor !== null,
  print({ remaining, waitingFor }, style) {
    if (waitingFor !== null) return `Still waiting for ${style.safe(waitingFor, 300)}. Repeat the command.`
    const names = style.safe(remaining.join(', '), 300)
    return `${style.paint('good', `${style.characters.ok} shrunk`)}  the cluster continues on ${names}; stop the other nodes`
  },
}
