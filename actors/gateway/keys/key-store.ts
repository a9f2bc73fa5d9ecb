// The durable singleton that holds every key's limits and spend.
import { Fault, defineActor } from 'troupe'
import { emptyUsageLog } from '../usage/usage-log.ts'
import { applyBatch, dayOf, hasExpiredReservation, nanosPerUsd, newAccount, spentOn } from './accounting.ts'
import { dropIdleUsers, usersToLoad, idleUser, idleUserKey, findIdleUsers } from './idle-users.ts'
import type { UsageSum } from '../usage/usage-log.ts'
import type { Accounts, Batch, Decision, KeyLimits, KeyPolicy } from './accounting.ts'
import type { UserSpend } from './idle-users.ts'

export const keyStorePath = 'gateway/keys'
/** Gateway keys in a cluster, including revoked ones. */
const gatewayKeysMax = 10_000
/** Pays for the playground and for actors. It has no secret, so HTTP clients cannot use it. */
export const internalKey: KeyPolicy = {
  name: 'internal',
  tenant: ':internal',
  models: [],
  redact: false,
  cache: 'exact',
}

export interface KeyInfo extends KeyPolicy, KeyLimits {
  readonly spentUsd: number
  readonly reservedUsd: number
  readonly requests: number
  readonly tokens: number
}

interface NewKey {
  readonly hash: string
  readonly policy: KeyPolicy
  readonly limits: KeyLimits
}

interface Update {
  readonly name: string
  readonly limits: KeyLimits
}

/** An empty batch charges the expired reservations, so that a report includes them even without traffic. */
function chargeExpired(self: {
  readonly state: Accounts
  now(): number
  persist(event: 'accounted', batch: Batch & { atMs: number }): unknown
}): void {
  const atMs = self.now()
  if (hasExpiredReservation(self.state, atMs))
    void self.persist('accounted', { sender: '', sequence: 0, reserve: [], settle: [], atMs })
}

export const keyStore = defineActor('gateway-keys', {
  state: (): Accounts => ({
    version: 1,
    keys: new Map([[internalKey.name, newAccount(internalKey, {})]]),
    namesByHash: new Map(),
    senders: new Map(),
    usage: emptyUsageLog(),
  }),
  events: {
    created(state, { hash, policy, limits }: NewKey) {
      state.keys.set(policy.name, newAccount(policy, limits))
      state.namesByHash.set(hash, policy.name)
    },
    updated(state, { name, limits }: Update) {
      const account = state.keys.get(name)
      if (account) account.limits = { ...account.limits, ...limits }
    },
    accounted: applyBatch,
    usersLeft: dropIdleUsers,
    usersReturned({ keys }, users: readonly UserSpend[]) {
      for (const [key, user, spend] of users) keys.get(key)?.users?.set(user, { ...spend })
    },
    archived({ usage }, day: string) {
      usage.days.delete(day)
      usage.archivedDays.push(day)
    },
  },
  outputGate: true,
  snapshots: { deletesEvents: true },
  internal: ['create', 'update', 'account', 'find', 'archived', 'isOnlyTenant', 'idleUsers', 'usersStored'],
  on: {
    create(self, key: NewKey): void {
      const { keys, namesByHash } = self.state
      if (namesByHash.has(key.hash)) return
      if (keys.has(key.policy.name) || keys.size >= gatewayKeysMax) {
        const problem = keys.has(key.policy.name) ? 'the name is taken' : `there are ${keys.size} keys`
        throw new Fault('gateway-key-invalid', `Cannot create the key "${key.policy.name}": ${problem}`, {
          hint: 'List the keys with: troupe gateway key ls',
          details: { status: 409 },
        })
      }
      void self.persist('created', key)
    },
    update(self, update: Update): void {
      if (!self.state.keys.has(update.name)) {
        throw new Fault('gateway-key-invalid', `There is no key "${update.name}"`, {
          hint: 'List the keys with: troupe gateway key ls',
          details: { status: 404 },
        })
      }
      void self.persist('updated', update)
    },
    /** A retried batch gets its original decisions. */
    async account(self, { sender, sequence, reserve, settle, version, node }: Batch): Promise<Decision[]> {
      const lookups = usersToLoad(self.state, reserve).map(async ([key, user]): Promise<UserSpend[]> => {
        const spend = await self
          .entity(idleUser, idleUserKey(key, user))
          .ask('get', undefined, { retry: true })
        return spend === null ? [] : [[key, user, spend]]
      })
      const returned = lookups.length === 0 ? [] : (await Promise.all(lookups)).flat()
      if (returned.length > 0) void self.persist('usersReturned', returned)
      if (sequence > (self.state.senders.get(sender)?.sequence ?? 0))
        void self.persist('accounted', {
          sender,
          sequence,
          reserve: [...reserve],
          settle: [...settle],
          atMs: self.now(),
          ...(version && { version }),
          ...(node !== undefined && { node }),
        })
      return self.state.senders.get(sender)?.decisions ?? []
    },
    /** The internal key leaves no responses at a provider. */
    isOnlyTenant: ({ state }, tenant: string): boolean =>
      state.keys
        .values()
        .every(
          ({ policy, requests }) => requests === 0 || [tenant, internalKey.tenant].includes(policy.tenant),
        ),
    usage(self): { days: [string, UsageSum[]][]; archivedDays: string[] } {
      chargeExpired(self)
      const { days, archivedDays } = self.state.usage
      return {
        days: Array.from(days, ([day, sums]) => [day, Array.from(sums.values(), (sum) => ({ ...sum }))]),
        archivedDays: [...archivedDays],
      }
    },
    archived(self, day: string): void {
      if (self.state.usage.days.has(day)) void self.persist('archived', day)
    },
    idleUsers: (self): UserSpend[] => findIdleUsers(self.state, dayOf(self.now())),
    usersStored(self, users: UserSpend[]): void {
      void self.persist('usersLeft', users)
    },
    find: ({ state }, hash: string): KeyPolicy | undefined =>
      state.keys.get(state.namesByHash.get(hash) ?? '')?.policy,
    list(self): KeyInfo[] {
      chargeExpired(self)
      const day = dayOf(self.now())
      return Array.from(self.state.keys.values(), (account) => ({
        ...account.policy,
        ...account.limits,
        spentUsd: spentOn(account, day)[account.limits.period ?? 'total'] / nanosPerUsd,
        reservedUsd: account.reserved / nanosPerUsd,
        requests: account.requests,
        tokens: account.tokens,
      }))
    },
  },
})
