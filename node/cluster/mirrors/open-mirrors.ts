// Connects a node's mirrors to its journal, the council and its peers.
import { Erasures } from './erasure/erasures.ts'
import { isReadable } from './failover/damaged-copies.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { mirrorsMax } from '../../../runtime/cluster/state/member.ts'
import { MirroredJournal } from './mirrored-journal.ts'
import { Mirrors, mirrorsDefault } from './mirrors.ts'
import { Ownership } from './ownership.ts'
import { recordsUnavailable } from '../../hosting/thread-rpc/unavailable.ts'
import { UnavailableNotifier } from './failover/unavailable-notifier.ts'
import { recordVersions } from './failover/record-versions.ts'
import { removeDivergedCopies, saveDivergedCopy } from './failover/diverged-copies.ts'
import { listStreams } from './catch-up/stream-listing.ts'
import {
  handoffNotesCall,
  isReadableCall,
  lastWriteCall,
  listStreamsCall,
  storedActorsCall,
} from './mirror-calls.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { NodeMoves } from '../moves/moves.ts'
import type { ErasuresDeps } from './erasure/erasures.ts'
import type { MirrorsDeps } from './replication-context.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

/** The cluster services that mirrors need. */
export interface MirrorContext {
  readonly councilClient: CouncilClient
  /** This node's number; 0 until it may hold copies. */
  readonly admittedMember: number
  sendCopies(member: number, bytes: Uint8Array, room: () => void): boolean
  readonly calls: PeerCalls
  warn(message: string): void
  onClosed(run: () => Promise<void>): void
  /** Moves transfer records through the mirrors' replicators. */
  readonly moves: NodeMoves
}

/** @returns undefined on a node without a journal @throws {Fault} `mirrors-invalid` */
export function openMirrors(
  context: MirrorContext,
  deps: ClusterDeps & Pick<MirrorsDeps, 'isEntity' | 'rejoin'>,
): Mirrors | undefined {
  const { clock, runtime, storage, mirrors: count = mirrorsDefault } = deps
  const { councilClient } = context
  if (!Number.isInteger(count) || count < 0 || count > mirrorsMax) throw invalid(count)
  const view = {
    facts: () => councilClient.facts,
    member: () => context.admittedMember,
    isEntity: deps.isEntity,
  }
  const ownership = new Ownership(view)
  runtime.host.asks.explainTimeout = (path) =>
    recordsUnavailable(councilClient.facts, ownership.keyOf(path) ?? '', path)
  const notifier = new UnavailableNotifier({ ...deps, ...view })
  councilClient.directory.watch(
    ({ type }) => {
      if (type === 'member-ended' || type === 'journal-registered') notifier.schedule()
    },
    () => notifier.schedule(),
  )
  context.onClosed(async () => notifier.close())
  const { journal, codec } = runtime.host.durability ?? {}
  if (!(journal instanceof MirroredJournal) || codec === undefined || storage === undefined) return undefined
  const local = { ...view, clock, journal: journal.own }
  const folder = storage.folder.replace(/[^/\\]*$/, 'diverged')
  const mirrors: Mirrors = new Mirrors({
    ...local,
    appends: journal,
    count,
    rejoin: deps.rejoin,
    isRestored: deps.isRestored,
    restoredNodes: deps.restoredNodes,
    isFromBackup: deps.isFromBackup,
    voters: () => (councilClient.isOpen ? councilClient.council.voters.length : 0),
    async propose(command) {
      // An owner whose disk fails is about to leave. It must not drop the mirrors that will take over.
      const isDropping =
        command.type === 'replicas' && command.updates.some(({ remove }) => remove.length > 0)
      const problem = isDropping ? deps.journalProblem?.() : undefined
      if (problem !== undefined) throw problem.fault
      return await councilClient.proposals.propose(command)
    },
    send: (to, bytes, room) => context.sendCopies(to, bytes, room),
    calls: context.calls,
    catchUp: (run) => councilClient.applied.catchUp(run),
    warn: (message) => context.warn(message),
    async setAside(id) {
      const file = await saveDivergedCopy(
        { ...local, codec, folder, disk: storage.disk, node: deps.name },
        id,
      )
      mirrors.copies.diverged++
      context.warn(`The local copy of "${id}" differs from the current one and was saved to ${file}`)
    },
  })
  councilClient.directory.watch(
    (change) => mirrors.changed(change),
    () => {
      mirrors.sets.leases.changed()
      mirrors.commitStatus.changed()
      mirrors.renewed()
    },
  )
  context.onClosed(async () => mirrors.close())
  journal.mirroring = mirrors
  serveCalls(context, mirrors, journal)
  mirrors.erasures = openErasures(context, {
    ...local,
    journal,
    codec,
    ownership,
    calls: context.calls,
    async removeDerived(ids) {
      await removeDivergedCopies({ folder, disk: storage.disk }, ids)
      await runtime.host.durability?.indexer?.erase?.(ids)
    },
  })
  context.moves.journalTransfer = {
    bring: (rootPath, member) => mirrors.transfer(rootPath, member),
    traces: (rootPaths) => recordVersions(local, rootPaths),
    bequeath: (keys, member) => mirrors.sendTo(member, keys),
  }
  return mirrors
}

function serveCalls({ calls }: MirrorContext, mirrors: Mirrors, { own }: MirroredJournal): void {
  const local = { journal: own, ownership: mirrors.ownership }
  calls.serve(listStreamsCall, async (listing) => {
    if (listing.type === 'tip') await mirrors.commitStatus.late.ended(listing.epochs ?? [])
    return await listStreams(local, listing)
  })
  calls.serve(handoffNotesCall, (notes) => {
    for (const note of notes) mirrors.commitStatus.apply(note[0], { type: 'note-received', note })
  })
  calls.serve(storedActorsCall, (keys) => mirrors.storedActors(keys))
  calls.serve(lastWriteCall, (ids) => mirrors.lastWriteMs(ids))
  calls.serve(isReadableCall, (id) => isReadable(own, id))
}

function openErasures(context: MirrorContext, deps: ErasuresDeps): Erasures {
  const erasures = new Erasures(deps)
  context.councilClient.directory.watch(
    ({ type }) => {
      if (type === 'journal-registered' || type === 'member-joined') erasures.inform()
    },
    () => erasures.inform(),
  )
  context.onClosed(async () => erasures.close())
  return erasures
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
