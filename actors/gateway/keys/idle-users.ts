// Keeps the totals of end users who have been idle since yesterday outside the key store, whose snapshots must stay small.
import { hash } from 'node:crypto'
import { defineActor } from 'troupe'
import type { Accounts, Reservation, Spend } from './accounting.ts'

/** Up to this many users stay in the key store, which then needs no lookup for a new one. */
const usersKept = 1_000
const usersAtOnce = 100

export type UserSpend = readonly [key: string, user: string, spend: Spend]

export const idleUser = defineActor('gateway-user', {
  durable: 'state',
  state: (): { version: 1; spend: Spend | null } => ({ version: 1, spend: null }),
  internal: ['put', 'get'],
  on: {
    /** Totals only grow, so a delayed duplicate cannot replace a newer one. */
    async put(self, spend: Spend): Promise<void> {
      if (spend.spent.total > (self.state.spend?.spent.total ?? -1)) self.state.spend = spend
      await self.save()
    },
    get: ({ state }): Spend | null => state.spend,
  },
})

export function idleUserKey(key: string, user: string): string {
  return hash('sha256', JSON.stringify([key, user]))
}

/** The next users to move out. */
export function findIdleUsers(state: Accounts, today: string): UserSpend[] {
  if (state.keys.values().reduce((sum, { users }) => sum + (users?.size ?? 0), 0) <= usersKept) return []
  const busy = busyUsers(state)
  return state.keys
    .entries()
    .flatMap(
      ([key, { users }]) =>
        users?.entries().map(([user, spend]): UserSpend => [key, user, { ...spend }]) ?? [],
    )
    .filter(([, user, { day }]) => day < today && !busy.has(user))
    .take(usersAtOnce)
    .toArray()
}

/** Call once their totals are stored. A user who has returned meanwhile stays. */
export function dropIdleUsers(state: Accounts, users: readonly UserSpend[]): void {
  const busy = busyUsers(state)
  for (const [key, user, { spent }] of users) {
    const account = state.keys.get(key)
    if (account?.users?.get(user)?.spent.total !== spent.total || busy.has(user)) continue
    account.users.delete(user)
    account.hasIdleUsers = true
  }
}

/** The users whose totals must be looked up before these reservations are decided. */
export function usersToLoad(
  { keys }: Accounts,
  reservations: readonly Reservation[],
): [key: string, user: string][] {
  return reservations
    .map((reservation): [string, string] => [reservation[1], reservation[6] ?? ''])
    .filter(
      ([key, user]) =>
        user !== '' && keys.get(key)?.hasIdleUsers === true && keys.get(key)?.users?.has(user) !== true,
    )
}

function busyUsers({ senders }: Accounts): Set<string | undefined> {
  return new Set(senders.values().flatMap(({ open }) => open.values().map(({ user }) => user)))
}
