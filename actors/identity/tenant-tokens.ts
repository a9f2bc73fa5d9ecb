// The API tokens of one tenant. Such a token has a role there and no other, and outlives whoever created it.
import { Fault } from 'troupe'
import { checkName, quote } from './records.ts'
import type { Node } from 'troupe'
import type { Change, Records, TokenRecord } from './records.ts'
import type { Replica } from './store/replica.ts'
import type { IssuedToken, TokenInfo, Tokens } from './tokens.ts'

/** API tokens per tenant. */
const tokensPerTenantMax = 200
const lifetimeMsDefault = 90 * 86_400_000

export interface NewTenantToken {
  /** What it is for. */
  readonly name: string
  /** One of the tenants' roles, or several. */
  readonly role: string | readonly string[]
  /** Default 90 days. */
  readonly lifetimeMs?: number | undefined
  /** The id of the caller who has asked for it. */
  readonly createdBy?: string | undefined
}

/** Code in a tenant may use only that tenant's. Each method throws `tenant-denied` otherwise. */
export class TenantTokens {
  readonly #node: Node
  readonly #replica: Replica
  readonly #tokens: Tokens
  readonly #tenant: string

  /** @internal */
  constructor(node: Node, replica: Replica, tokens: Tokens, tenant: string) {
    this.#node = node
    this.#replica = replica
    this.#tokens = tokens
    this.#tenant = tenant
  }

  /** The token's text is shown only here. @throws {Fault} `role-invalid` `tokens-full` `tenant-unknown` `tenant-erased` */
  async create({
    name,
    role,
    lifetimeMs = lifetimeMsDefault,
    createdBy,
  }: NewTenantToken): Promise<IssuedToken> {
    const tenant = this.#tenant
    checkName('token', name)
    const roles = [...new Set([role].flat())]
    const known = await this.#node.apps.checkTenant(tenant)
    const unknown = roles.find((one) => !known.includes(one))
    if (roles.length === 0 || unknown !== undefined)
      throw new Fault(
        'role-invalid',
        `A tenant's token needs a role of the tenants, and not ${quote(unknown ?? '')}`,
        {
          hint: `Use one of ${known.join(', ')}.`,
        },
      )
    if (!Number.isSafeInteger(lifetimeMs) || lifetimeMs <= 0)
      throw new Fault('argument-invalid', `Cannot create a token whose lifetimeMs is ${lifetimeMs}`, {
        hint: 'Use a whole number above 0.',
      })
    const request = { kind: 'api', name, tenant, roles, lifetimeMs, createdBy } as const
    const issued = await this.#tokens.issue(request, (records) => {
      if (this.#valid(records).length >= tokensPerTenantMax)
        throw new Fault('tokens-full', `${quote(tenant)} already has ${tokensPerTenantMax} API tokens`, {
          hint: 'Revoke one first.',
        })
    })
    // An erasure that has begun meanwhile may not have seen it.
    await this.#node.apps.checkTenant(tenant).catch(async (error: unknown) => {
      await this.#replica.update(() => [['tokens', issued.id]])
      throw error
    })
    return issued
  }

  /** Oldest first. */
  async list(): Promise<TokenInfo[]> {
    await this.#node.apps.checkTenant(this.#tenant)
    return this.#valid(await this.#replica.latest()).toSorted((a, b) => a.createdAt - b.createdAt)
  }

  /** @throws {Fault} `token-unknown` also for a token of another tenant */
  async revoke(id: string): Promise<void> {
    await this.#node.apps.checkTenant(this.#tenant)
    await this.#replica.update(({ tokens }) => {
      if (tokens.get(id)?.tenant === this.#tenant) return [['tokens', id]]
      throw new Fault('token-unknown', `There is no token ${quote(id)}`, {
        hint: "Use an id from the tenant's list.",
      })
    })
  }

  #valid({ tokens }: Records): TokenRecord[] {
    return tokens
      .having(`tenant ${this.#tenant}`)
      .filter(({ expiresAt }) => expiresAt > this.#replica.clock.wall())
  }
}

/** Returns whether the tenant had any. */
export async function eraseTenantTokens(replica: Replica, tenant: string): Promise<boolean> {
  let changes: Change[] = []
  await replica.update(
    ({ tokens }) => (changes = tokens.having(`tenant ${tenant}`).map(({ id }) => ['tokens', id])),
  )
  return changes.length > 0
}
