// The replication slot that the capture tasks of one pipeline share in a database, one task at a time.
// Each task has its own publication, whose comment records the slot and how far the task has confirmed. The slot
// advances to the lowest of these. A task that has a slot of its own name keeps it until its next snapshot.
import { setTimeout } from 'node:timers/promises'
import { quoteName, quoteText } from '../../data/columns.ts'
import { lsnNumber } from './pgoutput.ts'
import { createPublication } from './publication.ts'
import type { Client } from 'pg'

const isValidComment = /^troupe_\w+ [\dA-F]+\/[\dA-F]+$/

export class SlotClaim {
  readonly #client: Client
  readonly #task: string

  constructor(client: Client, taskId: string) {
    this.#client = client
    this.#task = taskId
  }

  /** Runs `use` with the idle slot. Returns undefined if the slot does not have the changes since `lsn`. */
  async readFrom<T>(lsn: string, use: (slot: string) => Promise<T>): Promise<T | undefined> {
    const claim = await this.#claim()
    return this.#locked(claim.slot, async (confirmed) => {
      if (confirmed === undefined) return undefined
      const isKept = [confirmed, claim.lsn ?? confirmed].every((each) => lsnNumber(each) <= lsnNumber(lsn))
      return isKept ? use(claim.slot) : undefined
    })
  }

  /**
   * Publishes the table, and begins a transaction in the snapshot at which its changes start. Creating a slot exports
   * that snapshot, so a task that joins an existing slot creates a temporary one.
   * @param table undefined with an administrator's publication, where the task has a slot of its own
   */
  async beginSnapshot(
    table: string | undefined,
    groupId: string,
    replication: Client,
  ): Promise<{ slot: string; lsn: string }> {
    const client = this.#client
    await this.release()
    const database = await client.query<{ oid: number }>(
      'SELECT oid FROM pg_database WHERE datname = current_database()',
    )
    const slot = table === undefined ? this.#task : `${groupId}_${database.rows[0]?.oid}`
    return this.#locked(slot, async (confirmed) => {
      if (confirmed === undefined) await dropSlot(this.#client, slot)
      if (table !== undefined) await createPublication(client, this.#task, table)
      // No task can be at the highest position, so until the snapshot exists, this claim allows no reading.
      await this.#record(slot, 'FFFFFFFF/FFFFFFFF')
      const exporting = confirmed === undefined ? quoteName(slot) : `${quoteName(`${slot}_new`)} TEMPORARY`
      if (confirmed !== undefined) await dropSlot(this.#client, `${slot}_new`)
      const { rows } = await replication.query<{ consistent_point: string; snapshot_name: string }>(
        `CREATE_REPLICATION_SLOT ${exporting} LOGICAL pgoutput EXPORT_SNAPSHOT`,
      )
      const { consistent_point: lsn = '', snapshot_name: name = '' } = rows[0] ?? {}
      await this.#record(slot, lsn)
      await client.query(
        `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT ${quoteText(name)}`,
      )
      if (confirmed !== undefined)
        await replication.query(`DROP_REPLICATION_SLOT ${quoteName(`${slot}_new`)}`)
      return { slot, lsn }
    })
  }

  async confirm(lsn: string): Promise<void> {
    const { slot } = await this.#claim()
    await this.#locked(slot, async () => {
      const claim = await this.#claim()
      if (claim.lsn !== undefined && lsnNumber(claim.lsn) < lsnNumber(lsn)) await this.#record(slot, lsn)
      const positions = [lsn, ...(await this.#positions(slot))]
      await this.#client.query(
        `SELECT pg_replication_slot_advance(slot_name, lowest)
         FROM pg_replication_slots, (SELECT min(each) AS lowest FROM unnest($2::pg_lsn[]) AS each) AS tasks
         WHERE slot_name = $1 AND confirmed_flush_lsn < lowest`,
        [slot, positions],
      )
    })
  }

  /** Drops the publication, and the slot if no other task uses it. */
  async release(): Promise<void> {
    const { slot } = await this.#claim()
    await this.#locked(slot, async () => {
      if ((await this.#positions(slot, this.#task)).length === 0) await dropSlot(this.#client, slot)
      await this.#client.query(`DROP PUBLICATION IF EXISTS ${quoteName(this.#task)}`)
    })
  }

  async #comments(): Promise<{ task: string; slot: string; lsn: string }[]> {
    const { rows } = await this.#client.query<{ task: string; comment: string | null }>(
      `SELECT pubname AS task, obj_description(oid, 'pg_publication') AS comment FROM pg_publication`,
    )
    return rows.flatMap(({ task, comment }) => {
      const [slot = '', lsn = ''] = comment?.split(' ') ?? []
      return isValidComment.test(comment ?? '') ? [{ task, slot, lsn }] : []
    })
  }

  async #claim(): Promise<{ slot: string; lsn?: string }> {
    return (await this.#comments()).find(({ task }) => task === this.#task) ?? { slot: this.#task }
  }

  async #positions(slot: string, except?: string): Promise<string[]> {
    return (await this.#comments())
      .filter((each) => each.slot === slot && each.task !== except)
      .map(({ lsn }) => lsn)
  }

  async #record(slot: string, lsn: string): Promise<void> {
    if (slot === this.#task) return
    await this.#client.query(
      `COMMENT ON PUBLICATION ${quoteName(this.#task)} IS ${quoteText(`${slot} ${lsn}`)}`,
    )
  }

  /** After an error, the end of the session releases the lock. */
  async #locked<T>(slot: string, work: (confirmed: string | undefined) => Promise<T>): Promise<T> {
    await this.#client.query('SELECT pg_advisory_lock(hashtextextended($1, 0))', [slot])
    const result = await work(await idleSlot(this.#client, slot))
    await this.#client.query('SELECT pg_advisory_unlock(hashtextextended($1, 0))', [slot])
    return result
  }
}

/** Ends an earlier use of the slot, and returns its confirmed position if it is usable. */
export async function idleSlot(client: Client, slot: string): Promise<string | undefined> {
  for (;;) {
    const { rows } = await client.query<{ active: boolean; lsn: string | null; wal_status: string }>(
      `SELECT active, confirmed_flush_lsn AS lsn, wal_status, pg_terminate_backend(active_pid)
       FROM pg_replication_slots WHERE slot_name = $1`,
      [slot],
    )
    const [found] = rows
    if (found?.active !== true) return found?.wal_status === 'lost' ? undefined : (found?.lsn ?? undefined)
    await setTimeout(20)
  }
}

export async function dropSlot(client: Client, slot: string): Promise<void> {
  await idleSlot(client, slot)
  await client.query(
    'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1',
    [slot],
  )
}
