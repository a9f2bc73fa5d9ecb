// How other apps reach the identity app of their node.
import { Node, appSettings } from 'troupe'
import { localKey } from './cluster-key.ts'
import { readSecret } from './vault.ts'
import type { Self } from 'troupe'
import type { ClusterKey } from './cluster-key.ts'
import type { KeyReplacement } from './key-replacement.ts'
import type { Oidc } from './external/oidc.ts'
import type { SignOn } from './external/sign-on.ts'
import type { Workloads } from './external/workloads.ts'
import type { Policies } from './policies.ts'
import type { Replica } from './store/replica.ts'
import type { Tokens } from './tokens.ts'
import type { Users } from './users.ts'
import type { Vault } from './vault.ts'

export interface Services {
  readonly replica: Replica
  readonly keyReplacement: KeyReplacement
  readonly users: Users
  readonly tokens: Tokens
  readonly policies: Policies
  readonly vault: Vault
  readonly signOn: SignOn
  readonly oidc: Oidc | undefined
  readonly workloads: Workloads | undefined
}

export function services(node: Node): Services {
  return node.apps.stateOf('identity')
}

/** The cluster's user accounts. */
export function identity(node: Node): Users {
  return services(node).users
}

/** The cluster's secrets. An actor in any thread of a trusted node can read them. */
export function vault(node: Node): Vault
export function vault(self: Node | Pick<Self, 'ref' | 'lookup'>): Pick<Vault, 'get'>
export function vault(host: Node | Pick<Self, 'ref' | 'lookup'>): Pick<Vault, 'get'> {
  return host instanceof Node ? services(host).vault : { get: (name) => readSecret(host, name) }
}

/** The secret of the trusted nodes, from which apps derive their keys. Throws `key-unavailable`. */
export function clusterKey(host: Node | Pick<Self, 'ref'>): ClusterKey {
  return host instanceof Node ? services(host).replica.key : localKey(appSettings(host, 'identity'))
}
