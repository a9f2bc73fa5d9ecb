// `troupe cluster recover`: restarts a cluster from one survivor after most voters are lost for good.
import { cp } from 'node:fs/promises'
import { escapeText } from '../../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { flag, option, repeated, text } from '../../../framework/parameters.ts'
import { keyOptions, openAddressBook } from '../../../framework/trust-context.ts'
import { pairLines } from '../../../framework/format/pairs.ts'
import { quorumOf } from '../../../../../runtime/cluster/raft/raft-state.ts'
import { RaftLog } from '../../../../../runtime/cluster/raft/raft-log.ts'
import { readCouncil } from '../../../../../runtime/cluster/council/council-store.ts'
import { recoverCouncil } from '../../../../cluster/recovery/recover-council.ts'
import { restoredMarkerName } from '../../../../stores/backup/manifest.ts'
import { Trust } from '../../../../cluster/trust/trust.ts'
import { TrustFolder } from '../../../../cluster/trust/trust-folder.ts'
import { trustIn } from './cluster-trust.ts'
import { voterIdOf } from '../../../../cluster/consensus/voter-id.ts'
import { withOperatorClient } from '../../../../cluster/recovery/operator-client.ts'
import { defineCommand } from '../../../framework/define.ts'
import { folderParameters, withTrust } from './node-folder.ts'
import type { DurableDisk } from '../../../../../runtime/contracts/disk.ts'
import type { AddressBookEntry } from '../../../../cluster/discovery/address-book.ts'
import type { ControlClient } from '../../../../cluster/recovery/control-protocol.ts'
import type { FolderInput } from './node-folder.ts'
import type { Command } from '../../../framework/define.ts'

interface RecoverInput extends FolderInput {
  readonly lost: readonly string[]
  readonly withoutLog: boolean
}

/** Describes the log as it was before the recovery. */
interface RecoverResult {
  readonly isRecovered: boolean
  readonly term: number
  readonly index: number
  readonly voters: readonly string[]
  readonly revoked: readonly string[]
}

const reason = 'declared lost by cluster recover'
const emptyLog = { voters: [], lastTerm: 0, lastIndex: 0 }

export const clusterRecover: Command = defineCommand<RecoverInput, RecoverResult>({
  name: 'cluster recover',
  summary: 'Make a stopped node the only voter, after most voters are lost for good.',
  details:
    'Without --lost, it only shows the voters and the log position. Stop all survivors, and recover exactly one: ' +
    'the one with the highest term, then index. The lost nodes are revoked and must stay off. ' +
    'The previous log is kept as council.before-recovery-TIME. The command refuses if it can reach another ' +
    'node, or if the remaining voters could form a quorum without this one. The node must have the CA key.',
  risk: 'high',
  role: 'admin',
  parameters: {
    ...folderParameters,
    lost: repeated(option(text('name or peer id of a node that will never return; repeatable'))),
    withoutLog: flag('start from an empty cluster state, if no node and no backup has a council log'),
  },
  examples: ['cluster recover ./amsterdam', 'cluster recover ./amsterdam --lost berlin --lost cairo'],
  runsIn: 'offline',
  run: withTrust(async (context, input) => {
    const { clock, durableDisk: disk } = context
    const keys = await TrustFolder.open(trustIn(input), await keyOptions(context, input))
    await using trust = await Trust.open(keys, clock)
    const self = voterIdOf(trust.identity.peer)
    const storage = { disk, folder: `${input.folder}/council` }
    const stored = await readCouncil(storage, self)
    const { voters, lastTerm: term, lastIndex: index } = stored === undefined ? emptyLog : new RaftLog(stored)
    const { entries: peers } = await openAddressBook(context, input.folder)
    const nameOf = (id: number): string =>
      id === self ? 'this node' : (peers.find(({ peer }) => voterIdOf(peer) === id)?.name ?? `voter ${id}`)
    const found = { term, index, voters: voters.map(nameOf).toSorted(), revoked: input.lost }
    if (input.lost.length === 0 && !input.withoutLog) return { ...found, isRecovered: false }

    if (index === 0 && !input.withoutLog)
      throw refused(
        'this node has no council log',
        'Recover another node, or restore this one with --whole-cluster.',
      )
    if (index > 0 && input.withoutLog)
      throw refused('this node has a council log', 'Leave out --without-log.')
    const lost = input.lost.flatMap((name) => peersNamed(name, peers))
    const remaining = voters.filter((id) => id !== self && !lost.some(({ peer }) => voterIdOf(peer) === id))
    if (remaining.length >= quorumOf(voters)) {
      const names = remaining.map(nameOf).join(', ')
      throw refused(`the remaining voters (${names}) are a quorum`, 'Start them, or name them with --lost.')
    }
    await withOperatorClient(keys, clock, (control) => requireStopped(control, peers))

    const atMs = clock.wall()
    if (stored !== undefined)
      await cp(storage.folder, `${storage.folder}.before-recovery-${atMs}`, { recursive: true })
    for (const { peer } of lost) await trust.revoke({ kind: 'peer', value: peer, atMs, reason })
    // The log may be outdated about which replicas are in sync.
    await writeMarker(disk, input.folder)
    await recoverCouncil(storage, self, { peers: lost.map(({ peer }) => peer), reason, atMs })
    return { ...found, isRecovered: true }
  }),
  view: {
    print({ isRecovered, term, index, voters, revoked }, style) {
      const pairs: [string, string][] = [
        ['log', `term ${term}, index ${index}`],
        ['voters', style.safe(voters.join(', '))],
        ['revoked', style.safe(revoked.join(', '))],
      ]
      const outcome = isRecovered
        ? style.paint(
            'good',
            `${style.characters.ok} this node is now the only voter; start it, then the other survivors`,
          )
        : 'Nothing was changed. To recover, name each lost node with --lost NAME.'
      const warning =
        'Until three nodes are up again, a write can be on one disk, and the cluster depends on this node.'
      const advice =
        'Before "accept-loss", give each lost node a replacement of the same name, with the journal from your backup.'
      return [
        ...pairLines(pairs, style),
        ...(isRecovered ? [style.paint('warning', warning), advice] : []),
        outcome,
      ].join('\n')
    },
  },
})

/** The marker must be on the disk before the recovered log is. An interrupted recovery may have left it already. */
async function writeMarker(disk: DurableDisk, folder: string): Promise<void> {
  const exists = (await disk.names(folder)).includes(restoredMarkerName)
  const file = await disk.open(`${folder}/${restoredMarkerName}`, exists ? 'write' : 'create')
  try {
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.syncFolder(folder)
}

/** A name matches several peers if a machine was replaced under it. */
function peersNamed(wanted: string, peers: readonly AddressBookEntry[]): AddressBookEntry[] {
  const found = peers.filter(({ name, peer }) => name === wanted || peer === wanted)
  if (found.length > 0) return found
  throw new Fault(
    'node-unknown',
    `Cannot recover the cluster: no other node is named "${escapeText(wanted, 100)}"`,
    {
      hint: '"troupe cluster show" lists the known nodes.',
    },
  )
}

async function requireStopped(control: ControlClient, peers: readonly AddressBookEntry[]): Promise<void> {
  const dials = await Promise.allSettled(peers.map((peer) => control.dial(peer)))
  const running = peers.filter((_, index) => dials[index]?.status === 'fulfilled').map(({ name }) => name)
  if (running.length === 0) return
  throw refused(
    `other nodes are running (${running.join(', ')})`,
    'If they have a quorum with this node, just start it. Otherwise stop them first.',
  )
}

function refused(why: string, hint: string): Fault {
  return new Fault('recovery-refused', `Cannot recover the cluster: ${escapeText(why, 500)}`, { hint })
}
