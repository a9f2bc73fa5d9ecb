// The migration that lets a lease change its duration. Releases before 0.5.0 keep calling `heartbeat` directly.
import { functionOptions } from '../schema-v1.ts'

export const renewalSchema: string = `
-- Like heartbeat, and stores the duration with the counter. A statement that timed out may still run after a later
-- one, so only a caller that knows the current counter may shorten the lease.
create function renew(
  holder bigint, lease_ms integer, known_renewals bigint, watched bigint[],
  out "isRenewed" boolean, out "lastIndex" bigint, out others json, out "lastPosition" bigint
) ${functionOptions} as $$
begin
  select * into "isRenewed", "lastIndex", others from heartbeat(holder, lease_ms, watched);
  update leases set duration_ms = lease_ms where member = holder and "isRenewed"
    and (duration_ms < lease_ms or (duration_ms > lease_ms and renewals = known_renewals + 1));
  "lastPosition" := (select coalesce(max(position), 0) from records);
end $$;`
