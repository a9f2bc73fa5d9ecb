// Users, roles, tokens, Cedar policies and the secret vault.
export { app } from './app.ts'
export { authorizeProject, hasProjectRole } from './authorization.ts'
export { clusterKey, identity, vault } from './services.ts'
export type { ClusterKey, Signed } from './cluster-key.ts'
export type { Profile } from './records.ts'
export type { IssuedToken, TokenInfo } from './tokens.ts'
export type { NewUser, UserFilter, UserInfo, Users } from './users.ts'
export type { SecretInfo, Vault } from './vault.ts'
