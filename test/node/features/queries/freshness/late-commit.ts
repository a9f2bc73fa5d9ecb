// Holds a write in PostgreSQL after it has got its position, so that later positions commit first.
import { Client } from 'pg'
import { expect } from 'vitest'

/** Runs `meanwhile` while the append of `write` to this path is uncommitted. */
export async function withLateCommit(url, path, write, meanwhile) {
  const blocker = new Client(url)
  await blocker.connect()
  await blocker.query(`
    create or replace function hold() returns trigger language plpgsql as
      $$ begin perform pg_advisory_xact_lock(1); return null; end $$;
    drop trigger if exists hold on troupe.records;
    create trigger hold after insert on troupe.records for each row when (new.id = '${path}') execute function hold();
    select pg_advisory_lock(1)`)
  const written = write()
  try {
    const sql = `select from pg_locks where locktype = 'advisory' and not granted`
    await expect.poll(async () => (await blocker.query(sql)).rowCount).toBe(1)
    // A record of any node that commits now.
    await blocker.query(
      `insert into troupe.records (seq, epoch, at_ms, id, kind, body) values (1, 1, 0, 'other', 'end', '')`,
    )
    await meanwhile()
  } finally {
    await blocker.end()
  }
  await written
}
