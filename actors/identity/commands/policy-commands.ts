// Commands that manage and test Cedar policies.
import { hash } from 'node:crypto'
import { defineCommand, param } from 'troupe'
import { decide } from '../authorization.ts'
import { userName } from './parts.ts'
import { services } from '../services.ts'
import type { AppCommand } from 'troupe'

export const policyCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'policy list',
    summary: 'Show the access policies.',
    role: 'admin',
    http: { method: 'GET', path: '/policies' },
    run: (_, { node }) => services(node).policies.list(),
    render: (policies) =>
      policies.map(({ name, text }) => `// ${name}\n${text.trim()}`).join('\n\n') || 'No policies.',
  }),
  defineCommand({
    name: 'policy set',
    summary: 'Add or replace a Cedar access policy.',
    role: 'admin',
    parameters: { name: param.text('policy name'), policy: param.content('Cedar file') },
    http: { method: 'PUT', path: '/policies/:name' },
    async run({ name, policy }, { app, caller }) {
      const text = policy.text()
      const warnings = await services(app.node).policies.set(name, text)
      const details = { sha256: hash('sha256', text), text: text.slice(0, 2_000) }
      app.audit({ action: 'policy set text', caller, resource: name, details })
      return { stored: name, ...(warnings.length > 0 && { warnings }) }
    },
  }),
  defineCommand({
    name: 'policy remove',
    summary: 'Delete an access policy.',
    role: 'admin',
    parameters: { name: param.text('policy name') },
    http: { method: 'DELETE', path: '/policies/:name' },
    async run({ name }, { node }) {
      await services(node).policies.remove(name)
      return { removed: name }
    },
  }),
  defineCommand({
    name: 'policy check',
    summary: 'Explain whether a user may run a command.',
    role: 'admin',
    risk: 'low',
    parameters: {
      user: userName,
      action: param.words('command name'),
      resource: param.option(param.text('actor path')),
      message: param.option(param.text('message name')),
    },
    async run({ user, action, resource, message }, { node }) {
      const { users, policies } = services(node)
      const { id, name, roles, ban, profile, groupRoles } = await users.user(user)
      const { role } = await node.apps.describe(action)
      if (role === 'public') return { isAllowed: true, reasons: ['public'], errors: [] }
      if (ban !== undefined) return { isAllowed: false, reasons: ['banned'], errors: [] }
      if (groupRoles?.length === 0) return { isAllowed: false, reasons: ['oidcRoles'], errors: [] }
      return decide(
        node,
        policies,
        { id, kind: 'user', roles, attributes: profile === undefined ? { name } : { ...profile } },
        { action, role, resource, input: { message } },
      )
    },
    exitCode: ({ isAllowed }) => (isAllowed ? 0 : 1),
  }),
]
