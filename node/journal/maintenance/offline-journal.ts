// Opens a journal folder for administration while its node is stopped.
import { hostCodec } from '../host-codec.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { openJournal } from '../open-journal.ts'
import { readIdentity } from '../log/identity-file.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { Runtime } from '../../../runtime/runtime.ts'
import { SupervisionTree } from '../../../supervisors/tree.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'
import type { JournalAdminContext } from './admin-context.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DiskJournal } from '../disk-journal.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { LogIdentity } from '../log/segment-header.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Table } from '../index/table.ts'

export interface OfflineDeps {
  readonly disk: DurableDisk
  readonly table: (folder: string) => Promise<Table>
  readonly clock: Clock
  readonly random: Random
}

export interface OfflineRequest {
  /** An absolute path. */
  readonly folder: string
  /** Identity for creating a missing journal; undefined to fail instead. */
  readonly makeFor: LogIdentity | undefined
  readonly progress?: ((done: number, all: number) => void) | undefined
}

export interface OfflineJournal extends JournalAdminContext {
  readonly maintenance: DiskJournal
  close(): Promise<void>
}

/** @throws {Fault} `journal-missing` and those of `openJournal` */
export async function openOfflineJournal(
  deps: OfflineDeps,
  { folder, makeFor, progress }: OfflineRequest,
): Promise<OfflineJournal> {
  const { disk, table, clock, random } = deps
  const known = await identityOf(disk, folder)
  const identity = known ?? makeFor
  if (identity === undefined) throw journalMissing(folder)
  const journal = await openJournal({ disk, table, folder, identity, clock, progress })
  // An empty runtime, needed only to construct refs in payloads.
  const { host } = new Runtime({ name: identity.node, clock, random, supervision: new SupervisionTree() })
  const toRef = (path: string): unknown => refAt(host, path)
  return {
    journal,
    codec: hostCodec(() => host),
    maintenance: journal,
    clock,
    node: identity.node,
    cluster: identity.cluster,
    refAt: toRef,
    isAlive: () => false,
    close: () => journal.close(),
  }
}

/** Returns a placeholder for segments without an identity file, which `openJournal` then rejects. */
async function identityOf(disk: DurableDisk, folder: string): Promise<LogIdentity | undefined> {
  const names = (await disk.names(folder).catch(ignoreMissing)) ?? []
  if (names.length === 0) return undefined
  const identity = await readIdentity(disk, folder)
  const hasSegments = names.some((name) => name.endsWith('.log') || name === 'log/')
  return identity ?? (hasSegments ? { cluster: '', node: '' } : undefined)
}

function journalMissing(folder: string): Fault {
  return new Fault(
    'journal-missing',
    `Cannot open the journal in "${escapeText(folder, 300)}": there is none`,
    {
      hint: 'Name the folder that the node was given with --journal, or DATA/journal for a service with --data DATA.',
    },
  )
}
