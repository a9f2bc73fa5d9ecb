// Commands for a caller's own account: registration, login, password and tokens.
import { Fault, defineCommand, param } from 'troupe'
import {
  codeOption,
  dayMs,
  isoTime,
  lifetimeBounds,
  passwordOptions,
  roleList,
  roleOption,
  secretInput,
  userName,
} from './parts.ts'
import { accountOf } from '../accounts.ts'
import { oidcLoginPath } from '../external/oidc-routes.ts'
import { sourceOf } from '../login-throttle.ts'
import { identity, services } from '../services.ts'
import type { AppCommand, AppCommandContext, Node } from 'troupe'
import type { IssuedToken, TokenInfo } from '../tokens.ts'

export type TokenRow = ReturnType<typeof row>

function row(node: Node, { id, kind, name, user, tenant, roles, expiresAt, createdBy }: TokenInfo) {
  const nameOf = (userId: string): string =>
    accountOf(services(node).replica.records, userId)?.login ?? userId
  return {
    id,
    kind,
    name,
    user: user === undefined ? null : nameOf(user),
    userId: user ?? null,
    ...(tenant !== undefined && { tenant }),
    roles: roles ?? null,
    expiresAt: isoTime(expiresAt),
    ...(createdBy !== undefined && { createdBy: nameOf(createdBy) }),
  }
}

function withToken(node: Node, issued: IssuedToken) {
  return { ...row(node, issued), token: issued.token }
}

/** Prints the token alone, for use in a shell variable. */
function render({ token }: { token: string }): string {
  return token
}

// `login` and `register` write their own audit events, so that rejected anonymous requests cannot fill the ledger.
export const loginCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'login',
    summary: 'Exchange a user name and password for a token.',
    role: 'public',
    risk: 'low',
    parameters: { name: userName, ...passwordOptions, code: codeOption },
    http: { method: 'POST', path: '/login' },
    run: async ({ name, password, file, code }, { node, caller }) =>
      withToken(
        node,
        await identity(node).login(name, secretInput('password', password, file), sourceOf(caller), code),
      ),
    render,
  }),
  defineCommand({
    name: 'oidc status',
    summary: 'Show whether single sign-on is available.',
    role: 'public',
    http: { method: 'GET', path: '/oidc' },
    run: (_, { node }) => ({ loginPath: services(node).oidc?.hasLogin === true ? oidcLoginPath : null }),
  }),
  defineCommand({
    name: 'register',
    summary: 'Create your own account, if registration is open.',
    role: 'public',
    risk: 'low',
    parameters: { name: userName, ...passwordOptions },
    http: { method: 'POST', path: '/register', status: 201 },
    async run({ name, password, file }, { app }: AppCommandContext<{ registration: readonly string[] }>) {
      const roles = roleList(app.config.registration)
      if (roles.length === 0) {
        throw new Fault('registration-denied', 'Registration is closed', {
          hint: 'Ask an administrator to create your account or to set identity.registration.',
        })
      }
      return withToken(
        app.node,
        await identity(app.node).register({ name, password: secretInput('password', password, file), roles }),
      )
    },
    render,
  }),
  defineCommand({
    name: 'logout',
    summary: 'Revoke the login that makes this request.',
    role: 'user',
    http: { method: 'POST', path: '/logout' },
    async run(_, { node, caller }) {
      const id = caller.attributes?.['tokenId']
      if (caller.kind !== 'user' || typeof id !== 'string') return { revoked: null }
      await services(node).tokens.revoke(caller, id)
      return { revoked: id }
    },
  }),
  defineCommand({
    name: 'password change',
    summary: 'Change your password and revoke your other tokens.',
    role: 'user',
    parameters: { current: param.secret('current password'), ...passwordOptions },
    http: { method: 'PUT', path: '/password' },
    async run({ current, password, file }, { node, caller }) {
      await identity(node).changePassword(caller, current, secretInput('password', password, file))
      return { changed: caller.attributes?.['name'] ?? caller.id }
    },
  }),
  defineCommand({
    name: 'token create',
    summary: 'Create an API token, which is shown only once.',
    role: 'user',
    parameters: {
      name: param.text('what the token is for'),
      role: roleOption,
      expires: param.optionOr(param.duration('lifetime', lifetimeBounds), 90 * dayMs),
      service: param.flag('make it independent of your account; administrators only'),
      tenant: param.option(
        param.text('make it a token of this tenant, with a role there; administrators only'),
      ),
    },
    http: { method: 'POST', path: '/tokens', status: 201 },
    async run({ name, role, expires, service, tenant }, { app, node, caller }) {
      if (tenant !== undefined) {
        await app.authorize(caller, { action: 'token create', role: 'admin' })
        const wanted = { name, role: roleList(role), lifetimeMs: expires, createdBy: caller.id }
        return withToken(node, await identity(node).tenantTokens(tenant).create(wanted))
      }
      const request = { name, roles: roleList(role), lifetimeMs: expires, isService: service }
      return withToken(node, await services(node).tokens.create(caller, request))
    },
    render,
  }),
  defineCommand({
    name: 'token list',
    summary: "List your logins and API tokens, or everyone's for an administrator.",
    role: 'user',
    http: { method: 'GET', path: '/tokens' },
    run: async (_, { node, caller }) =>
      (await services(node).tokens.list(caller)).map((one) => row(node, one)),
  }),
  defineCommand({
    name: 'token revoke',
    summary: 'Revoke a login or API token.',
    role: 'user',
    parameters: { id: param.text('token ID') },
    http: { method: 'DELETE', path: '/tokens/:id' },
    async run({ id }, { node, caller }) {
      await services(node).tokens.revoke(caller, id)
      return { revoked: id }
    },
  }),
]
