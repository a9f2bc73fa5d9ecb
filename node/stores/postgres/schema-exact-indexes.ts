// The functions that came with release 0.6.0. A released version never changes.
import { functionOptions } from './schema-v1.ts'

export const exactIndexFunctions: string = `
-- Writes rows of an index together with their items. The upsert locks each row and compares it under that lock, and the
-- later statements see whatever the previous holder has committed. Newer items are those that 0.5.0 writes before their row.
create function put_index_rows(index_table text, upsert text, index_rows json, items jsonb) returns setof text
${functionOptions} set enable_sort = off as $$
declare
  written record;
begin
  for written in execute upsert using index_rows, items loop
    return next written.id;
    continue when not items ? written.id;
    -- The order keeps the plan on the primary key, whatever the statistics say about a new table's name.
    delete from query_items where ctid = any (array(
      select ctid from query_items where table_name = index_table and id = written.id and seq <= written.seq order by seq
    ));
    continue when items -> written.id = '[]';
    insert into query_items select index_table, written.id, written.seq, (item ->> 0)::integer, decode(item ->> 1, 'hex')
    from jsonb_array_elements(items -> written.id) as listed(item) on conflict do nothing;
  end loop;
end $$;

-- Logical replication copies rows but not sequences, and readers would pass over a record below the last position.
-- Returns whether the sequences were behind their tables.
create function advance_sequences() returns boolean ${functionOptions} as $$
declare
  last_position bigint := (select max(position) from records);
begin
  if last_position is null or pg_sequence_last_value('positions') >= last_position then return false; end if;
  perform pg_advisory_xact_lock(hashtext('troupe sequences'), hashtext(current_schema()));
  if nextval('positions') > last_position then return false; end if;
  perform setval('epochs', greatest(nextval('epochs'), max(epoch))) from heads;
  perform setval('positions', last_position);
  return true;
end $$;

-- As in version 1, but a session that has only read the sequence holds the same lock on it as a writer.
create or replace function safe_tip(known bigint) returns bigint ${functionOptions} as $$
declare
  tip bigint := (select coalesce(max(position), 0) + 1 from records);
  writers text[];
  delay float8 := 0.001;
begin
  if tip <= known then return known; end if;
  loop
    writers := array(
      select virtualtransaction from pg_locks
      where relation in ('positions'::regclass, 'records'::regclass) and mode = 'RowExclusiveLock' and granted
        and database = (select oid from pg_database where datname = current_database())
        and (writers is null or virtualtransaction = any (writers))
      group by virtualtransaction having count(distinct relation) = 2
    );
    if cardinality(writers) = 0 then return tip; end if;
    if delay > 2 then raise lock_not_available using message = 'the event feed waits for a slow commit'; end if;
    perform pg_sleep(delay);
    delay := delay * 1.5;
  end loop;
end $$;`
