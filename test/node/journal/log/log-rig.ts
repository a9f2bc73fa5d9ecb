// Helpers that open in-memory logs, append self-describing records and read them back.
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { Log } from '../../../../node/journal/log/log.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'
import type { DurableDisk } from '../../../../runtime/contracts/disk.ts'
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { LogDeps } from '../../../../node/journal/log/log.ts'
import type { StoredRecord } from '../../../../node/journal/log/stored-record.ts'

export const identity = { cluster: 'ours', node: 'amsterdam' }
export const folder = '/journal'

export interface Opened {
  readonly log: Log
  readonly replayed: readonly StoredRecord[]
}

export async function openLog(
  disk: DurableDisk,
  options: Partial<LogDeps> & { readonly after?: number } = {},
): Promise<Opened> {
  const replayed: StoredRecord[] = []
  const { after = 0, ...parts } = options
  const log = await Log.open(
    { disk, folder, identity, clock: new SystemClock(), ...parts },
    {
      after,
      replay(records) {
        for (const record of records) replayed.push(record)
      },
    },
  )
  return { log, replayed }
}

/** Record `seq` of an actor; its body is the text `id/seq`, filled up to `bytes`. */
export function record(
  id: string,
  seq: number,
  more: Partial<Append> & { readonly bytes?: number } = {},
): Append {
  const { bytes = 0, ...fields } = more
  const body = Buffer.from(`${id}/${seq}`.padEnd(bytes, '.'))
  return { id, seq, epoch: 1, kind: 'commit', atMs: 1000 + seq, tags: [], body, ...fields }
}

/** Resolves when durable; rejects with the append's fault. */
export function keep(log: Log, append: Append): Promise<number> {
  return new Promise((resolve, reject) => {
    const position = log.append(append, (fault) => {
      if (fault === undefined) resolve(position)
      else reject(fault)
    })
  })
}

/** The append's fault, or undefined once durable. */
export async function outcome(log: Log, append: Append): Promise<Fault | undefined> {
  return new Promise((resolve) => void log.append(append, resolve))
}

/** Appends records one after the other, each in a group of its own. */
export async function keepEach(log: Log, appends: readonly Append[]): Promise<void> {
  for (const append of appends) await keep(log, append)
}

export function named({ id, seq }: { readonly id: string; readonly seq: number }): string {
  return `${id}/${seq}`
}

export async function readAll(log: Log, countMax: number = 1_000): Promise<StoredRecord[]> {
  const all: StoredRecord[] = []
  for (let from = 1; ;) {
    const { records, next } = await log.read(from, countMax)
    if (records.length === 0) return all
    all.push(...records)
    from = next
  }
}

export function textOf({ body }: { readonly body: Uint8Array }): string {
  return Buffer.from(body).toString().replaceAll('.', '')
}
