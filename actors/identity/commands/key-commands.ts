// Commands that rotate the cluster key, and the keys of tokens and secrets.
import { defineCommand, param } from 'troupe'
import { services } from '../services.ts'
import type { AppCommand } from 'troupe'

export const keyCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'token rotate-key',
    summary: 'Sign new logins and tokens with a new key.',
    role: 'admin',
    parameters: { revoke: param.flag('also revoke every existing login and token, including yours') },
    async run({ revoke }, { node }) {
      return services(node).tokens.rotate({ revokes: revoke })
    },
  }),
  defineCommand({
    name: 'secret rotate-key',
    summary: 'Encrypt every secret with a new key.',
    role: 'admin',
    async run(_, { node }) {
      return services(node).vault.rotate()
    },
  }),
  defineCommand({
    name: 'identity rotate-key',
    summary: 'Replace the identity key. Users and secrets stay, and every login and API token is revoked.',
    role: 'admin',
    risk: 'high',
    run: (_, { node }) => services(node).keyReplacement.replace(),
  }),
]
