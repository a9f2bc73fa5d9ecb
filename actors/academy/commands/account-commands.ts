// Commands for registration, credits, quotas and usage.
import { defineCommand, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { identity } from 'troupe/identity'
import { sumUsage, usageKeys } from '../service/metering.ts'
import { checkName, fail } from '../text.ts'
import { balanceOf, toCredits, toUnits, transfer, treasury, trialBalance } from '../world/accounts.ts'
import { classOf, isListedTo } from '../world/classes.ts'
import { quotaOf, storageBytes } from '../world/users.ts'
import { checkOwner } from '../world/world.ts'
import { given, operation } from './operation.ts'
import { userName } from './parameters.ts'
import type { AppCommand } from 'troupe'
import type { Account, Quota, UsageRecord } from '../world/records.ts'
import type { AcademyContext, Operation } from './operation.ts'

/** Offline nodes whose statistics one academy user can upload. */
const offlineSourcesMax = 20

const amount = param.number('credits')
const limit = (summary: string, min = 0, max = 2 ** 40) => param.option(param.count(summary, { min, max }))

/** Amounts are in credits. */
export interface Statement extends Pick<Account, 'entries'> {
  readonly user: string
  readonly balance: number
  /** The user's teacher has allowed the class to build. */
  readonly mayBuild?: true
  readonly quota: Quota
  readonly used: Omit<Quota, 'memoryBytes'>
}

export interface UserSummary {
  readonly name: string
  readonly balance: number
  readonly avatars: number
  readonly lessons: number
  readonly isMuted: boolean
  readonly isBanned: boolean
}

export const registerCommand: AppCommand = defineCommand({
  name: 'academy register',
  summary: 'Create your own academy account and print a login token.',
  role: 'public',
  risk: 'low',
  http: { method: 'POST', path: '/academy/register', status: 201 },
  parameters: {
    name: userName,
    password: param.secret('password'),
    code: param.option(param.text("a class's join code")),
  },
  async run({ name, password, code = '' }, { app, node }: AcademyContext) {
    const { registration } = app.config
    const hasCode = code.trim() !== ''
    if (hasCode) await app.state.request('find class', { id: 'system', isAdmin: true }, code)
    else if (registration === 'closed')
      fail(
        'registration-denied',
        'Registration is closed',
        'Ask your teacher for a join code, or an administrator for an account.',
      )
    const role = registration === 'closed' ? 'player' : registration
    const { token } = await identity(node).register({ name, password, roles: [role] })
    if (hasCode) {
      const user = { id: (await identity(node).user(name)).id, isAdmin: false }
      await app.state.request('academy class join', user, { code })
    }
    return { token }
  },
  render: ({ token }) => token,
})

export const accountOperations: readonly Operation[] = [
  operation({
    name: 'academy account',
    summary: 'Show your balance, latest entries and quota.',
    role: 'player',
    route: 'GET /account',
    parameters: { name: param.optional(param.text('another user; administrators only')) },
    async run({ name }, { coordinator, world, user, findUser }): Promise<Statement> {
      const id = await findUser(name ?? user.id)
      checkOwner(user, id, 'The account')
      const { cpuMs, networkBytes } = coordinator.metering.window(id)
      const entries = world.accounts.get(id)?.entries ?? []
      return {
        user: id,
        ...(classOf(world, id)?.mayBuild && { mayBuild: true }),
        balance: toCredits(balanceOf(world, id)),
        quota: quotaOf(world, id),
        used: {
          avatars: world.avatars.count(`owner ${id}`),
          cpuMs,
          networkBytes,
          storageBytes: storageBytes(world, id),
        },
        entries: entries.map(({ atMs, other, memo, amount: units }) => ({
          atMs,
          other,
          memo,
          amount: toCredits(units),
        })),
      }
    },
  }),
  operation({
    name: 'academy pay',
    summary: 'Pay credits to another user.',
    role: 'player',
    route: 'POST /payments',
    parameters: { name: userName, amount },
    async run(input, { world, user, transact, findUser }) {
      const to = await findUser(input.name)
      if (!isListedTo(world, user, to))
        fail('owner-denied', `You and ${to} are not in the same class`, 'Pay someone whom "who" lists.')
      await transact(() => transfer(world, user.id, to, toUnits(input.amount), 'payment'))
      return { balance: toCredits(balanceOf(world, user.id)) }
    },
  }),
  operation({
    name: 'academy grant',
    summary: 'Issue credits to a user from the treasury.',
    role: 'admin',
    route: 'POST /grants',
    parameters: { name: userName, amount },
    async run(input, { world, transact, findUser }) {
      const to = await findUser(input.name)
      await transact(() => transfer(world, treasury, to, toUnits(input.amount), 'grant'))
      return { balance: toCredits(balanceOf(world, to)) }
    },
  }),
  operation({
    name: 'academy audit',
    summary: 'Check that the accounts balance and that every item has a holder.',
    role: 'admin',
    route: 'GET /audit',
    run(_, { world }) {
      const items = world.items.all().length
      const holders = [
        ...world.avatars.all().map(({ id }) => `avatar ${id}`),
        ...world.entities.all().map(({ type, id }) => `${type} ${id}`),
      ]
      const held = holders.reduce((sum, holder) => sum + world.items.count(holder), 0)
      return { ...trialBalance(world), items, lostItems: items - held, worldBytes: world.database.bytes }
    },
    exitCode: ({ isBalanced, lostItems }) => (isBalanced ? lostItems : 1),
  }),
  operation({
    name: 'academy users',
    summary: 'List the users with their progress and balance.',
    role: 'admin',
    route: 'GET /users',
    run: (_, { coordinator, world }): UserSummary[] =>
      world.users.all().map(({ id, lessons, mutedUntilMs }) => ({
        name: id,
        balance: toCredits(balanceOf(world, id)),
        avatars: world.avatars.count(`owner ${id}`),
        lessons: lessons.length,
        isMuted: mutedUntilMs > world.clock.wall(),
        isBanned: coordinator.users.isBanned(id),
      })),
  }),
  operation({
    name: 'academy quota',
    summary: "Change a user's quota.",
    role: 'admin',
    route: 'PATCH /users/:name/quota',
    parameters: {
      name: userName,
      avatars: limit('number of avatars'),
      cpuMs: limit('CPU milliseconds per minute'),
      networkBytes: limit('bytes of events and moves per minute'),
      memoryBytes: limit('sandbox memory of each avatar', 2 ** 20, 2 ** 28),
      storageBytes: limit('bytes of code, memory, entities and publications'),
    },
    async run({ name, ...quota }, { world, transact, findUser }) {
      const id = await findUser(name)
      await transact(() =>
        world.users.update(id, { quota: { ...world.users.get(id)?.quota, ...given(quota) } }),
      )
      return quotaOf(world, id)
    },
  }),
  operation({
    name: 'academy usage',
    summary: "Show resource use by user and node: yours and your nodes', or all for an administrator.",
    role: 'player',
    route: 'GET /usage',
    parameters: {
      user: param.option(userName),
      host: param.option(param.text('node name')),
      history: param.flag('show recent intervals instead of totals'),
    },
    run(filter, { coordinator, world, user }) {
      const ownNodes = new Set(world.nodes.group(`owner ${user.id}`).map(({ name }) => name))
      const isIncluded = (row: UsageRecord) => {
        const isVisible = user.isAdmin || row.user === user.id || (!row.isOffline && ownNodes.has(row.node))
        return isVisible && row.user === (filter.user ?? row.user) && row.node === (filter.host ?? row.node)
      }
      return filter.history ? coordinator.metering.history(isIncluded) : world.usage.all().filter(isIncluded)
    },
  }),
  operation({
    name: 'academy upload',
    summary: 'Store the usage totals of your offline node. They affect neither credits nor quotas.',
    role: 'developer',
    route: 'POST /usage',
    risk: 'low',
    parameters: {
      source: param.text('name of the offline node'),
      totals: jsonCheckedLater<Record<string, unknown> | null>(usageKeys.join(', ')),
    },
    run: ({ source, totals }, { world, user, transact }) =>
      transact(() => {
        const usage = sumUsage([])
        for (const key of usageKeys) {
          const value = totals?.[key]
          if (typeof value !== 'number' || !(value >= 0 && value <= Number.MAX_SAFE_INTEGER))
            fail('input-invalid', `totals.${key} must be a number from 0`, `Send ${usageKeys.join(', ')}.`)
          usage[key] = value
        }
        const node = checkName(source)
        const row = world.usage.put({
          id: `${user.id} ${node} offline`,
          user: user.id,
          node,
          isOffline: true,
          ...usage,
        })
        if (world.usage.group(user.id).filter(({ isOffline }) => isOffline).length > offlineSourcesMax)
          fail(
            'quota-full',
            `You have statistics of ${offlineSourcesMax} offline nodes`,
            'Reuse one of their names.',
          )
        return row
      }),
  }),
]
