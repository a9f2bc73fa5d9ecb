// The state machine for rate limits and budgets. Amounts are whole nanodollars.
// Invariant: a reservation is granted only if spent + reserved stays within the budget.
import { addUsage } from '../usage/usage-log.ts'
import type { Usage, UsageLog } from '../usage/usage-log.ts'

export const nanosPerUsd = 1e9
/** The duration of a gateway request, including fallbacks and streaming. */
export const modelRequestMsMax = 600_000
/** After this time, a reservation's node is assumed lost and its estimate, or else the whole amount, is charged. */
const reservationMs = modelRequestMsMax + 120_000

/** Fixed at creation, so that nodes can cache it. */
export interface KeyPolicy {
  readonly name: string
  readonly tenant: string
  /** Empty allows all models. */
  readonly models: readonly string[]
  readonly redact: boolean
  /** `exact` caches only embeddings and requests at temperature 0. `always` and `semantic` also cache samples. */
  readonly cache: 'off' | 'exact' | 'always' | 'semantic'
}

export interface KeyLimits {
  budgetUsd?: number | undefined
  /** For each end user, in the same period. Users are tracked only while it is set. */
  userBudgetUsd?: number | undefined
  period?: 'total' | 'day' | 'month' | undefined
  requestsPerMinute?: number | undefined
  isRevoked?: boolean | undefined
}

export interface Account {
  readonly policy: KeyPolicy
  limits: KeyLimits
  /** The latest UTC date with activity, as YYYY-MM-DD. */
  day: string
  spent: { total: number; month: number; day: number }
  reserved: number
  users?: Map<string, Spend>
  /** Whether a user who is not in `users` may have an `idleUser`. */
  hasIdleUsers?: boolean
  requests: number
  tokens: number
  /** A leaky bucket of recent requests. */
  bucket: { level: number; atMs: number }
}

export type Spend = Pick<Account, 'day' | 'spent' | 'reserved'>

/** A null amount means that the model has no price. A repeat is for another attempt, and does not count as a request. */
export type Reservation = readonly [
  id: number,
  key: string,
  amount: number | null,
  estimate?: number,
  model?: string,
  isRepeat?: boolean,
  user?: string,
]
export type Settlement = readonly [id: number, amount: number, tokens: number, usage?: Usage | undefined]
/** A number is the time in milliseconds until the rate limit allows a request. `unspent` ignores reservations. */
export type Decision =
  | 'unlimited'
  | 'budgeted'
  | 'revoked'
  | 'over-budget'
  | 'unpriced'
  | number
  | { unspent: number }

export interface Batch {
  readonly sender: string
  readonly sequence: number
  readonly reserve: readonly Reservation[]
  readonly settle: readonly Settlement[]
  /** From version 2, a reservation that does not fit gets `unspent` instead of `over-budget`. */
  readonly version?: 2
  /** Only one process has a node's name at a time, so a new sender ends the earlier ones of its node. */
  readonly node?: string
}

interface Sender {
  readonly node?: string
  sequence: number
  atMs: number
  decisions: Decision[]
  readonly open: Map<
    number,
    { key: string; amount: number; atMs: number; estimate?: number; model?: string; user?: string }
  >
}

export interface Accounts {
  readonly version: 1
  readonly keys: Map<string, Account>
  readonly namesByHash: Map<string, string>
  readonly senders: Map<string, Sender>
  /** Changed by the same event as the spend, so that the two always agree. */
  readonly usage: UsageLog
}

export function newAccount(policy: KeyPolicy, limits: KeyLimits): Account {
  return {
    policy,
    limits,
    day: '',
    spent: { total: 0, month: 0, day: 0 },
    reserved: 0,
    requests: 0,
    tokens: 0,
    bucket: { level: 0, atMs: 0 },
  }
}

export function dayOf(atMs: number): string {
  return new Date(atMs).toISOString().slice(0, 10)
}

/** Periods never go backwards, even after a failover to a node with a slower clock. */
export function spentOn({ spent, day: lastDay }: Spend, day: string): Account['spent'] {
  if (day <= lastDay) return spent
  return { total: spent.total, month: lastDay.startsWith(day.slice(0, 7)) ? spent.month : 0, day: 0 }
}

export function hasExpiredReservation({ senders }: Accounts, atMs: number): boolean {
  return senders.values().some(({ open }) => {
    const [oldest] = open.values()
    return oldest !== undefined && oldest.atMs + reservationMs <= atMs
  })
}

export function applyBatch(state: Accounts, batch: Batch & { atMs: number }): void {
  const { atMs, sequence, node } = batch
  const isNewProcess = node !== undefined && !state.senders.has(batch.sender)
  const day = dayOf(atMs)
  const close = ({ open }: Sender, [id, amount, tokens, usage]: Settlement) => {
    const held = open.get(id)
    const account = held && state.keys.get(held.key)
    if (held === undefined || account === undefined) return
    open.delete(id)
    for (const payer of [account, account.users?.get(held.user ?? '')]) {
      if (payer === undefined) continue
      const spent = spentOn(payer, day)
      payer.spent = { total: spent.total + amount, month: spent.month + amount, day: spent.day + amount }
      if (day > payer.day) payer.day = day
      payer.reserved -= held.amount
    }
    account.tokens += tokens
    if (usage && held.model)
      addUsage(state.usage, day, { key: held.key, model: held.model, user: held.user, amount, tokens }, usage)
  }
  const sender: Sender = {
    ...(node !== undefined && { node }),
    sequence,
    atMs,
    decisions: [],
    open: state.senders.get(batch.sender)?.open ?? new Map<number, never>(),
  }
  state.senders.set(batch.sender, sender)
  for (const settlement of batch.settle) close(sender, settlement)
  for (const [name, other] of state.senders) {
    const hasEnded = isNewProcess && other.node === node
    for (const [id, held] of other.open) {
      if (!hasEnded && held.atMs + reservationMs > atMs) break
      close(other, [id, Math.min(held.amount, held.estimate ?? Infinity), 0, ['', 0, true]])
    }
    if (other.open.size === 0 && other.atMs + reservationMs < atMs) state.senders.delete(name)
  }
  for (const [id, key, amount, estimate, model, isRepeat = false, named = ''] of batch.reserve) {
    const account = state.keys.get(key)
    const user = account?.limits.userBudgetUsd === undefined ? '' : named
    const decision = admit(account, amount, { atMs, day, isRepeat, user })
    if (decision === 'unlimited' || decision === 'budgeted')
      sender.open.set(id, {
        key,
        amount: amount ?? 0,
        atMs,
        ...(estimate !== undefined && { estimate }),
        ...(user && { user }),
        ...(model && { model }),
      })
    sender.decisions.push(
      typeof decision === 'object' && batch.version === undefined ? 'over-budget' : decision,
    )
  }
}

function admit(
  account: Account | undefined,
  amount: number | null,
  { atMs, day, isRepeat, user }: { atMs: number; day: string; isRepeat: boolean; user: string },
): Decision {
  if (account === undefined || account.limits.isRevoked) return 'revoked'
  const {
    budgetUsd = Infinity,
    userBudgetUsd = Infinity,
    period = 'total',
    requestsPerMinute,
  } = account.limits
  const own = account.users?.get(user) ?? { day: '', spent: { total: 0, month: 0, day: 0 }, reserved: 0 }
  const left = (payer: Spend, usd: number) => Math.round(usd * nanosPerUsd) - spentOn(payer, day)[period]
  const [ofKey, ofUser] = [left(account, budgetUsd), user ? left(own, userBudgetUsd) : Infinity]
  const unspent = Math.min(ofKey, ofUser)
  if (unspent < Infinity) {
    if (amount === null) return 'unpriced'
    if (account.reserved + amount > ofKey || own.reserved + amount > ofUser) return { unspent }
  }
  if (requestsPerMinute !== undefined && !isRepeat) {
    const intervalMs = 60_000 / requestsPerMinute
    const elapsedMs = Math.max(0, atMs - account.bucket.atMs)
    const level = Math.max(0, Math.min(account.bucket.level, requestsPerMinute) - elapsedMs / intervalMs) + 1
    if (level > requestsPerMinute) return Math.ceil((level - requestsPerMinute) * intervalMs)
    account.bucket = { level, atMs: account.bucket.atMs + elapsedMs }
  }
  account.reserved += amount ?? 0
  own.reserved += amount ?? 0
  if (user) (account.users ??= new Map()).set(user, own)
  if (!isRepeat) account.requests++
  return unspent === Infinity ? 'unlimited' : 'budgeted'
}
