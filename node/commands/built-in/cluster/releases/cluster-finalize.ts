// cluster finalize: raises the format level once every node runs this release.
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { newestFormatLevel } from '../../../../../runtime/contracts/format-level.ts'
import { voterIdOf } from '../../../../cluster/consensus/voter-id.ts'
import { levelOf } from '../../../../cluster/releases/troupe-upgrade.ts'
import { defineCommand } from '../../../framework/define.ts'
import { voterName } from '../status.ts'
import type { Member } from '../../../../../runtime/cluster/state/member.ts'
import type { Cluster } from '../../../../cluster/cluster.ts'
import type { Command } from '../../../framework/define.ts'

export interface Finalized {
  readonly previousLevel: number
  readonly formatLevel: number
  /** The node is in no cluster, and was upgraded at its start. */
  readonly isAlone?: true
}

export const clusterFinalize: Command<Readonly<Record<string, never>>, Finalized> = defineCommand({
  name: 'cluster finalize',
  summary: 'Finish an upgrade of Troupe: let the nodes store the formats of this release.',
  details:
    'Every member and voter must be running this release. Afterwards no node can return to the previous one.',
  risk: 'high',
  role: 'admin',
  parameters: {},
  examples: ['cluster finalize'],
  view: async () => (await import('../status.view.ts')).clusterFinalize,
  async run(_input, { node: { cluster } }) {
    if (cluster === undefined)
      return { previousLevel: newestFormatLevel, formatLevel: newestFormatLevel, isAlone: true as const }
    const { council, proposals } = cluster.councilClient
    await council.read()
    const { formatLevel: previousLevel, lastMember } = cluster.facts
    const members = [...cluster.facts.members()]
    if (previousLevel < newestFormatLevel) {
      await checkReleases(cluster, members)
      await proposals.order({ type: 'finalize', level: newestFormatLevel, lastMember })
    }
    // The reply tells the operator that the new features work, on whichever node. One that is lost learns it later.
    await Promise.allSettled(members.map((member) => levelOf(cluster, member)))
    return { previousLevel, formatLevel: newestFormatLevel }
  },
})

async function checkReleases(cluster: Cluster, members: readonly Member[]): Promise<void> {
  const levels = await Promise.all(members.map((member) => levelOf(cluster, member)))
  const older = members
    .filter((_, index) => (levels[index] ?? Infinity) < newestFormatLevel)
    .map(({ name }) => name)
  if (older.length > 0)
    throw new Fault('member-outdated', `Cannot finalize: an earlier release runs on ${older.join(', ')}`, {
      hint: 'Upgrade those nodes first.',
    })
  const present = new Set(members.map(({ peer }) => voterIdOf(peer)))
  const silent = [
    ...members.filter((_, index) => levels[index] === undefined).map(({ name }) => name),
    ...cluster.councilClient.council.voters
      .filter((id) => !present.has(id))
      .map((id) => voterName(cluster, id)),
  ]
  if (silent.length > 0)
    throw new Fault(
      'node-silent',
      `Cannot finalize: no answer from ${silent.join(', ')}, which may have an earlier release`,
      {
        hint: 'Nothing was changed. Start those nodes with this release, or wait ten minutes until a lost one is no voter.',
      },
    )
}
