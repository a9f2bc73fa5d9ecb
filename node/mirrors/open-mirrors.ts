// Connects a node's mirrors to its journal, the council and its peers.
import { Fault } from '../../runtime/fault.ts'
import { mirrorsMax } from '../../actors/cluster/state/member.ts'
import { MirroredJournal } from './mirrored-journal.ts'
import { Mirrors, mirrorsDefault } from './mirrors.ts'
import type { Agreement } from '../cluster/agreement.ts'
import type { ClusterParts } from '../cluster/cluster-parts.ts'
import type { Moves } from '../cluster/moves/moves.ts'
import type { MirrorsParts } from './mirrors.ts'
import type { PeerTalk } from '../cluster/peer-talk.ts'

/** The cluster services that mirrors need. */
export interface MirrorGround {
  readonly agreement: Agreement
  /** This node's number; 0 while it is no member. */
  readonly member: number
  /** The connection to a member. */
  talk(member: number): PeerTalk | undefined
  onClosed(run: () => Promise<void>): void
  /** Moves transfer records through the mirrors' replicators. */
  readonly moves: Moves
}

/** @returns undefined on a node without a journal @throws {Fault} `mirrors-invalid` */
export function openMirrors(
  ground: MirrorGround,
  parts: Pick<ClusterParts, 'clock' | 'runtime' | 'mirrors'> & Pick<MirrorsParts, 'isEntity'>,
): Mirrors | undefined {
  const { clock, runtime, mirrors: count = mirrorsDefault } = parts
  const { agreement } = ground
  if (!Number.isInteger(count) || count < 0 || count > mirrorsMax) throw invalid(count)
  const journal = runtime.host.durability?.journal
  if (!(journal instanceof MirroredJournal)) return undefined
  const mirrors = new Mirrors({
    clock,
    journal: journal.own,
    count,
    facts: () => agreement.facts,
    member: () => ground.member,
    propose: (command) => agreement.proposals.propose(command),
    send: (to, bytes, room) => ground.talk(to)?.wire.send('copies', bytes, room) === true,
    catchUp: (run) => agreement.applied.catchUp(run),
    isEntity: parts.isEntity,
  })
  agreement.directory.watch(
    (change) => mirrors.changed(change),
    () => mirrors.renewed(),
  )
  ground.onClosed(async () => mirrors.close())
  journal.mirroring = mirrors
  ground.moves.freight = {
    bring: (top, member) => mirrors.bring(top, member),
    traces: (tops) => mirrors.legacies.traces(tops),
    bequeath: (top, member) => mirrors.bequeath(top, member),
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
