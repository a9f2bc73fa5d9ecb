// The function behind the freshness check of queries; see record-tail.ts. A released version never changes.
import { functionOptions } from './schema-v1.ts'

/**
 * It is stable, so all of its statements see the same snapshot. It returns no row if nothing can have changed.
 * Otherwise the last row has no id; its `seq` is the next position to read, and `gaps` the lower positions that may
 * still be committed. Without `gaps`, there were too many positions to read.
 */
export const recordTailFunction: string = `
create function record_tail(
  from_position bigint, old_gaps bigint[], safe_position bigint, types text[],
  positions_max integer, records_max integer, body_bytes_max integer
) returns table (id text, seq bigint, kind text, body bytea, gaps float8[]) stable ${functionOptions} as $$
declare
  last_position bigint := greatest(from_position - 1, (select max(position) from records));
begin
  if last_position < from_position and cardinality(old_gaps) = 0 then return; end if;
  seq := last_position + 1;
  if seq - from_position + cardinality(old_gaps) <= positions_max then
    return query
      select r.id, r.seq, r.kind, case when length(r.body) <= body_bytes_max then r.body end, null::float8[]
      from (
        select n.*, row_number() over (partition by split_part(n.id, '/', 1) order by n.position) as number
        from (
          select * from records where position between from_position and last_position
          union all select * from records where position = any (old_gaps)
        ) n where split_part(n.id, '/', 1) = any (types) and split_part(n.id, '/', 3) = ''
      ) r where r.number <= records_max order by r.position;
    gaps := array(
      select p from (
        select unnest(old_gaps) union all select generate_series(greatest(from_position, safe_position), last_position)
      ) as candidates(p) where p >= safe_position and not exists (select from records where position = p)
    );
  end if;
  return next;
end $$;`
