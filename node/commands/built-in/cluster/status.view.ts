// Console output for `cluster` and `cluster finalize`.
import { pairLines } from '../../framework/format/pairs.ts'
import { timeText } from '../../framework/format/units.ts'
import type { clusterFinalize as finalize } from './releases/cluster-finalize.ts'
import type { ClusterStatus, cluster as command } from './status.ts'
import type { Style } from '../../framework/format/style.ts'
import type { ViewOf } from '../../framework/define.ts'

export const cluster: ViewOf<typeof command> = {
  print(data, style) {
    const { term, view, committed, applied, voters, homes, homeless, unsettled } = data
    const lacking = [
      homeless === 0 ? '' : `${homeless} without a node`,
      unsettled === 0 ? '' : `${unsettled} being taken over`,
    ].filter((part) => part !== '')
    return pairLines(
      [
        ['cluster', style.paint('strong', style.safe(data.cluster, 120))],
        ['node', `${style.safe(data.node, 120)}, member ${data.member}`],
        ['members', `${countsText(data.members)}, view ${view}`],
        ['leader', leaderText(data, style)],
        ['voters', voters.length === 0 ? 'none' : style.safe(voters.join(', '), 500)],
        ['council', `term ${term}, ${committed} committed, ${applied} applied here`],
        ['lease', leaseText(data, style)],
        ['formats', `level ${data.formatLevel}${data.isFinalized ? '' : ', until "cluster finalize"'}`],
        ['homes', [String(homes), ...lacking].join(', ')],
        ['shards', style.safe(shardsText(data.shards), 500)],
        ['mirrors', style.safe(mirrorsText(data), 500)],
        ['refused', style.safe(countsText(data.refused), 500)],
      ],
      style,
    ).join('\n')
  },
}

export const clusterFinalize: ViewOf<typeof finalize> = {
  print({ previousLevel, formatLevel, isAlone }) {
    if (isAlone)
      return 'There is nothing to do: this node is in no cluster. To finalize a cluster, pass --url.'
    return previousLevel === formatLevel
      ? `There is nothing to do: the format level is already ${formatLevel}.`
      : `Raised the format level from ${previousLevel} to ${formatLevel}.`
  },
}

function leaderText({ leader, node }: ClusterStatus, style: Style): string {
  if (leader === null) return style.paint('bad', `${style.characters.failed} none known to this node`)
  return leader === node ? `${style.safe(leader, 120)}, this node` : style.safe(leader, 120)
}

function leaseText({ mayAct, leaseLeftMs, isFrozen }: ClusterStatus, style: Style): string {
  if (mayAct) return style.paint('good', `valid for at least ${timeText(leaseLeftMs)}`)
  if (!isFrozen) return 'pending: the node is not active yet'
  return style.paint('bad', `${style.characters.failed} expired: the node is frozen`)
}

/** `2 up, 1 draining`; nothing for counts that are 0. */
function countsText(counts: Readonly<Record<string, number>>): string {
  const shown = Object.entries(counts).filter(([, count]) => count > 0)
  return shown.map(([name, count]) => `${count} ${name}`).join(', ')
}

/** `b has 12 of 13, 1 behind`. */
function mirrorsText({ mirrors }: ClusterStatus): string {
  return mirrors
    .map(({ mirror, held, roots, behind }) =>
      mirror === null
        ? 'none'
        : `${mirror} has ${held} of ${roots}${behind === 0 ? '' : `, ${behind} behind`}`,
    )
    .join(', ')
}

function shardsText(shards: Readonly<Record<string, number>>): string {
  return Object.entries(shards)
    .map(([name, count]) => `${count} ${name === '' ? 'unassigned' : name}`)
    .join(', ')
}
