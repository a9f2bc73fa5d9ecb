// Version 1 of the database schema. A released version never changes: add a migration in schema.ts.

/** Plans are cached per connection, so one made for an empty table must not scan it once it is large. */
export const functionOptions = `language plpgsql set search_path from current set jit = off
  set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off
  set enable_hashjoin = off set enable_mergejoin = off`

const commitDurably = `
  if current_setting('synchronous_commit') <> all ('{on,remote_apply}') then
    perform set_config('synchronous_commit', 'on', true);
  end if;`

const tables = `
create table keys (
  is_only_row boolean primary key default true check (is_only_row),
  cluster text not null,
  salt bytea not null,
  power integer not null,
  secret_check bytea not null,
  authority bytea not null,
  app_key bytea not null
);

create sequence epochs;
create table heads (
  id text collate "C" primary key,
  shard integer not null,
  epoch bigint not null,
  version bigint not null default 0,
  first_seq bigint not null default 1,
  seq bigint not null default 0,
  snapshot_seq bigint not null default 0,
  end_seq bigint not null default 0,
  at_ms float8 not null default 0,
  wake_ms float8 not null default 'Infinity'
) with (fillfactor = 70);
create index on heads (wake_ms, id) where wake_ms < 'Infinity';

-- safe_tip relies on positions being allocated in order, so sessions must not cache them.
create sequence positions cache 1;
create table records (
  position bigint primary key default nextval('positions'),
  seq bigint not null,
  epoch bigint not null,
  at_ms float8 not null,
  id text collate "C" not null,
  kind text not null,
  tags jsonb,
  body bytea not null
);
create index on records (id, seq, position);
create index on records (id, seq) where kind = 'snapshot';

-- Commits that recovery no longer needs, but that a reader of the feed may not have seen yet.
create table obsolete (
  id text collate "C" not null,
  before_seq bigint not null,
  since timestamptz not null default now()
);
create index on obsolete (since);

create table council (
  is_only_row boolean primary key default true check (is_only_row),
  last_index bigint not null default 0,
  snapshot_index bigint not null default 0,
  snapshot bytea
);
alter table council alter snapshot set storage external;
insert into council default values;
create table council_log (
  index bigint primary key,
  id uuid not null unique,
  command bytea not null,
  created timestamptz not null default now()
);
create table leases (
  member bigint primary key,
  renewals bigint not null,
  duration_ms integer not null,
  is_expired boolean not null default false
) with (fillfactor = 20);`

const journalFunctions = `
-- Raises the epoch of each actor. A member whose lease has expired cannot fence its successor.
create function claim(claims json, unused json) returns setof heads ${functionOptions} as $$
declare
  wanted record;
begin
  ${commitDurably}
  delete from heads h using json_to_recordset(unused) as u(id text, epoch bigint)
  where h.id = u.id and h.epoch = u.epoch and h.seq = 0;
  for wanted in
    select * from json_to_recordset(claims) as c(id text, shard integer, epoch bigint, member bigint)
    where not exists (select from leases l where l.member = c.member and l.is_expired)
    order by c.id
  loop
    return query
      insert into heads as h (id, shard, epoch)
      values (wanted.id, wanted.shard, coalesce(wanted.epoch, nextval('epochs')))
      on conflict (id) do update set epoch = greatest(h.epoch + 1, excluded.epoch)
      where wanted.epoch is null or wanted.epoch > h.epoch
      returning h.*;
  end loop;
end $$;

create function prune(actor text, from_seq bigint, before_seq bigint) returns void ${functionOptions} as $$
begin
  delete from records where id = actor and seq >= from_seq and seq < before_seq and kind <> 'commit';
  insert into obsolete select actor, before_seq
  where exists (select from records where id = actor and seq >= from_seq and seq < before_seq);
  delete from records where id = actor and kind = 'snapshot' and position not in (
    select max(position) from records where id = actor and kind = 'snapshot' group by seq order by seq desc limit 2
  );
end $$;

-- Stores the records of each actor whose epoch and version match. Actors are numbered from 1, in the order of ids.
create function append(
  ids text[], epochs bigint[], versions bigint[], first_seqs bigint[], seqs bigint[], snapshot_seqs bigint[],
  end_seqs bigint[], times float8[], wakes float8[],
  record_actors integer[], record_ids text[], record_seqs bigint[], record_kinds text[], record_times float8[],
  record_tags jsonb[], record_starts integer[], record_lengths integer[], bodies bytea, prunes json,
  out rejected bigint[], out stored bigint, out last_position bigint
) ${functionOptions} as $$
declare
  accepted bigint[];
  skipped bigint[] := '{}';
begin
  ${commitDurably}
  rejected := '{}';
  with updated as (
    update heads h set version = versions[n], first_seq = first_seqs[n], seq = seqs[n],
      snapshot_seq = snapshot_seqs[n], end_seq = end_seqs[n], at_ms = times[n], wake_ms = wakes[n]
    from unnest(ids) with ordinality as a(id, n)
    where h.id = a.id and h.epoch = epochs[n] and h.version = versions[n] - 1
    returning n
  ) select array(select n from updated) into accepted;

  if cardinality(accepted) < cardinality(ids) then
    skipped := array(select generate_series(1, cardinality(ids)) except select unnest(accepted));
    -- An earlier attempt may have committed. Writing again makes this one wait for the synchronous standby.
    with repeated as (
      update heads h set version = h.version from unnest(skipped) as n
      where h.id = ids[n] and h.epoch = epochs[n] and h.version = versions[n]
      returning n
    ) select array(select unnest(skipped) except select n from repeated) into rejected;
  end if;

  with inserted as (
    insert into records (seq, epoch, at_ms, id, kind, tags, body)
    select record_seqs[n], epochs[record_actors[n]], record_times[n], r.id, r.kind, r.tags,
      substr(bodies, record_starts[n], record_lengths[n])
    from unnest(record_ids, record_kinds, record_tags) with ordinality as r(id, kind, tags, n)
    where record_actors[n] <> all (skipped)
    order by n
    returning position
  ) select count(*), coalesce(max(position), 0) into stored, last_position from inserted;

  if prunes is not null then
    perform prune(ids[actor], "fromSeq", first_seqs[actor])
    from json_to_recordset(prunes) as p(actor integer, "fromSeq" bigint) where actor <> all (skipped);
  end if;
end $$;

-- Returns a position below which no record can still appear. A transaction that holds a lower position than the
-- last visible record also holds a lock on the sequence, so waiting for these is enough. It blocks no writer.
create function safe_tip(known bigint) returns bigint ${functionOptions} as $$
declare
  tip bigint := (select coalesce(max(position), 0) + 1 from records);
  writers text[];
  delay float8 := 0.001;
begin
  if tip <= known then return known; end if;
  loop
    writers := array(
      select virtualtransaction from pg_locks
      where relation = 'positions'::regclass and mode = 'RowExclusiveLock'
        and database = (select oid from pg_database where datname = current_database())
        and (writers is null or virtualtransaction = any (writers))
    );
    if cardinality(writers) = 0 then return tip; end if;
    if delay > 2 then raise lock_not_available using message = 'the event feed waits for a slow commit'; end if;
    perform pg_sleep(delay);
    delay := delay * 1.5;
  end loop;
end $$;`

const councilFunctions = `
-- The row lock orders proposals, so that the log has no gaps. A repeated proposal keeps its first index.
create function propose(proposal uuid, bytes bytea, out log_index bigint) ${functionOptions} as $$
begin
  ${commitDurably}
  perform from council for update;
  select index into log_index from council_log where id = proposal;
  if found then return; end if;
  update council set last_index = last_index + 1 returning last_index into log_index;
  insert into council_log values (log_index, proposal, bytes);
end $$;

-- Renews a lease, unless holder is 0, and reports the state of others.
create function heartbeat(
  holder bigint, lease_ms integer, watched bigint[], out "isRenewed" boolean, out "lastIndex" bigint, out others json
) ${functionOptions} as $$
begin
  ${commitDurably}
  insert into leases as l select holder, 1, lease_ms where holder <> 0
  on conflict (member) do update set renewals = l.renewals + 1 where not l.is_expired;
  "isRenewed" := found;
  "lastIndex" := (select last_index from council where is_only_row);
  select coalesce(json_agg(json_build_object(
    'member', member, 'renewals', coalesce(renewals, 0), 'durationMs', coalesce(duration_ms, lease_ms)
  )), '[]') into others from unnest(watched) as member left join leases using (member);
end $$;

-- Ends a lease that has not been renewed since it was observed, and logs the member's removal once.
create function expire(holder bigint, observed bigint, removal bytea) returns void ${functionOptions} as $$
begin
  perform from council for update;
  insert into leases as l values (holder, observed, 0, true)
  on conflict (member) do update set is_expired = true where l.renewals = observed and not l.is_expired;
  if found then perform propose(gen_random_uuid(), removal); end if;
end $$;`

export const schemaV1: string = [tables, journalFunctions, councilFunctions].join('\n')
