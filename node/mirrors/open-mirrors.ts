// Connects a node's mirrors to its journal, the council and its peers.
import { Fault } from '../../runtime/fault.ts'
import { mirrorsMax } from '../../runtime/cluster/state/member.ts'
import { MirroredJournal } from './mirrored-journal.ts'
import { Mirrors, mirrorsDefault } from './mirrors.ts'
import type { CouncilClient } from '../cluster/consensus/council-client.ts'
import type { ClusterDeps } from '../cluster/cluster-deps.ts'
import type { NodeMoves } from '../migration/node/moves.ts'
import type { MirrorsDeps } from './mirrors.ts'
import type { PeerConnection } from '../cluster/peers/peer-connection.ts'

/** The cluster services that mirrors need. */
export interface MirrorContext {
  readonly agreement: CouncilClient
  /** This node's number; 0 while it is no member. */
  readonly member: number
  /** The connection to a member. */
  talk(member: number): PeerConnection | undefined
  onClosed(run: () => Promise<void>): void
  /** Moves transfer records through the mirrors' replicators. */
  readonly moves: NodeMoves
}

/** @returns undefined on a node without a journal @throws {Fault} `mirrors-invalid` */
export function openMirrors(
  context: MirrorContext,
  deps: Pick<ClusterDeps, 'clock' | 'runtime' | 'mirrors'> & Pick<MirrorsDeps, 'isEntity'>,
): Mirrors | undefined {
  const { clock, runtime, mirrors: count = mirrorsDefault } = deps
  const { agreement } = context
  if (!Number.isInteger(count) || count < 0 || count > mirrorsMax) throw invalid(count)
  const journal = runtime.host.durability?.journal
  if (!(journal instanceof MirroredJournal)) return undefined
  const mirrors = new Mirrors({
    clock,
    journal: journal.own,
    count,
    facts: () => agreement.facts,
    member: () => context.member,
    propose: (command) => agreement.proposals.propose(command),
    send: (to, bytes, room) => context.talk(to)?.wire.send('copies', bytes, room) === true,
    catchUp: (run) => agreement.applied.catchUp(run),
    isEntity: deps.isEntity,
  })
  agreement.directory.watch(
    (change) => mirrors.changed(change),
    () => mirrors.renewed(),
  )
  context.onClosed(async () => mirrors.close())
  journal.mirroring = mirrors
  context.moves.freight = {
    bring: (rootPath, member) => mirrors.transfer(rootPath, member),
    traces: (rootPaths) => mirrors.retained.versions(rootPaths),
    bequeath: (rootPath, member) => mirrors.sendRetained(rootPath, member),
  }
  return mirrors
}

function invalid(count: unknown): Fault {
  return new Fault(
    'mirrors-invalid',
    `Cannot have ${String(count)} mirrors: expected an integer from 0 to ${mirrorsMax}`,
    {
      hint: 'Leave the option out for one mirror, or give 0 for none.',
    },
  )
}
