// Commands that manage users and their roles.
import { Fault, defineCommand, param } from 'troupe'
import {
  isoTime,
  lifetimeBounds,
  passwordOptions,
  roleList,
  roleOption,
  secretInput,
  userName,
} from './parts.ts'
import { quote } from '../records.ts'
import { identity, services } from '../services.ts'
import type { AppCommand, Node } from 'troupe'
import type { TokenInfo } from '../tokens.ts'
import type { UserInfo } from '../users.ts'

export type UserRow = ReturnType<typeof row>

function row({ id, name, roles, createdAt, ban, hasTotp, subjects, profile, groupRoles }: UserInfo) {
  const bannedUntil = ban?.until === undefined ? null : isoTime(ban.until)
  return {
    name,
    id,
    roles,
    createdAt: isoTime(createdAt),
    ban: ban?.reason ?? null,
    bannedUntil,
    hasTotp: hasTotp === true,
    ...(subjects && { subjects, profile, groupRoles }),
  }
}

function validTokens(node: Node, key: string): TokenInfo[] {
  const { records, clock } = services(node).replica
  return records.tokens.having(key).filter(({ expiresAt }) => expiresAt > clock.wall())
}

/** Someone who leaves may have a copy of the service tokens that they created. */
function keptServiceTokens(
  node: Node,
  { id: userId, subjects = [userId] }: UserInfo,
): { serviceTokensStillValid?: string[] } {
  const ids = validTokens(node, 'service').flatMap(({ id, createdBy = '' }) =>
    subjects.includes(createdBy) ? [id] : [],
  )
  return ids.length === 0 ? {} : { serviceTokensStillValid: ids }
}

const roleChange = { name: userName, role: param.text('a role, or ROLE@PROJECT') }

export const userCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'user list',
    summary: 'List the users, oldest first.',
    role: 'admin',
    http: { method: 'GET', path: '/users' },
    parameters: {
      search: param.option(param.text('part of a name, id, subject or email address')),
      limit: param.option(param.count('the most users to list; all by default', { min: 1, max: 1_000_000 })),
    },
    run: async (filter, { node }) => (await identity(node).users(filter)).map(row),
  }),
  defineCommand({
    name: 'user create',
    summary: 'Create a user.',
    role: 'admin',
    parameters: {
      name: userName,
      ...passwordOptions,
      role: roleOption,
      id: param.option(
        param.text('restore the account that had this id, with what apps have stored under it'),
      ),
    },
    http: { method: 'POST', path: '/users', status: 201 },
    async run({ name, password, file, role, id }, { node }) {
      const user = { name, id, password: secretInput('password', password, file), roles: roleList(role) }
      return row(await identity(node).createUser(user))
    },
  }),
  defineCommand({
    name: 'user rename',
    summary: "Change a user's login name. The id stays.",
    role: 'admin',
    parameters: { name: userName, to: { ...userName, summary: 'the new name' } },
    http: { method: 'PUT', path: '/users/:name/name' },
    run: async ({ name, to }, { node }) => row(await identity(node).rename(name, to)),
  }),
  defineCommand({
    name: 'user remove',
    summary: 'Delete a user with their tokens and academy avatars.',
    role: 'admin',
    parameters: { name: userName },
    http: { method: 'DELETE', path: '/users/:name' },
    async run({ name }, { node }) {
      const user = await identity(node).user(name)
      await identity(node).removeUser(name)
      return { removed: name, ...keptServiceTokens(node, user) }
    },
  }),
  defineCommand({
    name: 'user password',
    summary: "Reset a user's password and revoke their tokens.",
    role: 'admin',
    parameters: { name: userName, ...passwordOptions },
    http: { method: 'PUT', path: '/users/:name/password' },
    async run({ name, password, file }, { node }) {
      await identity(node).setPassword(name, secretInput('password', password, file))
      return { reset: name }
    },
  }),
  defineCommand({
    name: 'user grant',
    summary: 'Give a user a role.',
    role: 'admin',
    parameters: roleChange,
    http: { method: 'PUT', path: '/users/:name/roles/:role' },
    run: async ({ name, role }, { node }) =>
      row(await identity(node).setRoles(name, (held) => [...held, ...roleList([role])])),
  }),
  defineCommand({
    name: 'user revoke',
    summary: 'Take a role from a user.',
    role: 'admin',
    parameters: roleChange,
    http: { method: 'DELETE', path: '/users/:name/roles/:role' },
    async run({ name, role }, { node }) {
      const user = await identity(node).setRoles(name, (held) => {
        if (held.includes(role)) return held.filter((other) => other !== role)
        throw new Fault('role-unknown', `${quote(name)} was not granted ${quote(role)}`, {
          hint: `Name one of the granted roles: ${held.join(', ') || 'none'}. A group's role is changed at the provider.`,
        })
      })
      return row(user)
    },
  }),
  defineCommand({
    name: 'user ban',
    summary: "Suspend a user's logins and tokens.",
    role: 'admin',
    parameters: {
      name: userName,
      reason: param.optionOr(param.text('shown to the user'), 'no reason given'),
      duration: param.option(param.duration('how long; indefinite by default', lifetimeBounds)),
    },
    http: { method: 'PUT', path: '/users/:name/ban' },
    async run({ name, reason, duration }, { node }) {
      const user = await identity(node).ban(name, reason, duration)
      const logins = user.subjects
        ?.flatMap((one) => validTokens(node, `user ${one}`))
        .filter(({ kind }) => kind === 'login')
      return {
        ...row(user),
        ...(logins && { suspendedLogins: logins.length }),
        ...keptServiceTokens(node, user),
      }
    },
  }),
  defineCommand({
    name: 'user unban',
    summary: 'Lift a ban.',
    role: 'admin',
    parameters: { name: userName },
    http: { method: 'DELETE', path: '/users/:name/ban' },
    run: async ({ name }, { node }) => row(await identity(node).unban(name)),
  }),
  defineCommand({
    name: 'oidc accept',
    summary: 'Admit the users of a changed identity.oidcIssuer.',
    role: 'admin',
    parameters: {
      provider: param.choice(
        'same: equal subjects keep their accounts; other: everybody gets a new account',
        ['same', 'other'],
      ),
    },
    http: { method: 'PUT', path: '/oidc/issuer' },
    run: ({ provider }, { node }) => services(node).signOn.acceptIssuer(provider),
  }),
  defineCommand({
    name: 'role list',
    summary: 'List the built-in roles and those of the loaded apps.',
    role: 'user',
    http: { method: 'GET', path: '/roles' },
    run: (_, { app }) =>
      app.roles.list().map(({ name, summary, includes = [] }) => ({ name, summary, includes })),
  }),
]
