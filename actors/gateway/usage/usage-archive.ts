// Moves finished days and idle users out of the key store, whose snapshots must stay small, and reads a range of days.
import { defineActor } from 'troupe'
import { nanosPerUsd } from '../keys/accounting.ts'
import { keyStorePath } from '../keys/key-store.ts'
import { idleUser, idleUserKey } from '../keys/idle-users.ts'
import type { AppContext } from 'troupe'
import type { keyStore } from '../keys/key-store.ts'
import type { UsageSum } from './usage-log.ts'

type Host = Pick<AppContext, 'node' | 'ref' | 'signal'>

export interface UsageRow extends Omit<UsageSum, 'spent' | 'estimated'> {
  readonly day: string
  readonly spentUsd: number
  /** The part of `spentUsd` that no provider has reported, as for a cancelled stream or a lost node. */
  readonly estimatedUsd: number
}

/** Keyed by the day. */
export const usageDay = defineActor('gateway-usage', {
  durable: 'state',
  state: () => ({ version: 1, sums: [] as UsageSum[] }),
  internal: ['put'],
  on: {
    async put(self, sums: UsageSum[]): Promise<void> {
      self.state.sums = sums
      await self.save()
    },
    get: ({ state }): UsageSum[] => state.sums,
  },
})

/** Any node can run it at any time, because all writes are idempotent. */
export async function archiveUsage({ node, ref, signal }: Host): Promise<void> {
  const store = ref<typeof keyStore>(keyStorePath)
  const retried = { retry: { signal } }
  const { days } = await store.ask('usage', undefined, retried)
  for (const [day, sums] of days.slice(0, -1)) {
    await node.entity(usageDay, day).ask('put', sums, retried)
    await store.ask('archived', day, retried)
  }
  while (!signal.aborted) {
    const users = await store.ask('idleUsers', undefined, retried)
    if (users.length === 0) return
    await Promise.all(
      users.map(([key, user, spend]) =>
        node.entity(idleUser, idleUserKey(key, user)).ask('put', spend, retried),
      ),
    )
    await store.ask('usersStored', users, retried)
  }
}

/** Both days are included. */
export async function readUsage({ node, ref, signal }: Host, from: string, to: string): Promise<UsageRow[]> {
  const retried = { retry: { signal } }
  const isWanted = (day: string) => day >= from && day <= to
  const { days, archivedDays } = await ref<typeof keyStore>(keyStorePath).ask('usage', undefined, retried)
  const archived = await Promise.all(
    archivedDays
      .filter(isWanted)
      .map(async (day) => [day, await node.entity(usageDay, day).ask('get', undefined, retried)] as const),
  )
  return [...archived, ...days.filter(([day]) => isWanted(day))].flatMap(([day, sums]) =>
    sums.map(({ spent, estimated, ...sum }) => ({
      day,
      ...sum,
      spentUsd: spent / nanosPerUsd,
      estimatedUsd: estimated / nanosPerUsd,
    })),
  )
}
