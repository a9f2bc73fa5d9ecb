// The settings for an OpenID provider and a workload issuer, and the rules that map their claims to roles.
import { Fault, param } from 'troupe'
import { quote } from '../records.ts'
import type { InputOf } from 'troupe'

export const externalConfig = {
  oidcIssuer: param.option(param.text('the URL of the OpenID provider')),
  oidcClientId: param.option(param.text('the client ID; enables the browser login')),
  oidcClientSecret: param.option(param.secret('the client secret; none for a public client')),
  oidcAudience: param.option(param.text("the audience of the provider's tokens that the API accepts")),
  oidcRoles: param.repeated(param.text('GROUP=ROLE; the group * is every user of the provider')),
  oidcGroupsClaim: param.optionOr(
    param.text('the claim that lists groups; dots select a nested one'),
    'groups',
  ),
  oidcIdClaim: param.optionOr(param.text('the claim that identifies a user for good'), 'sub'),
  oidcClaims: param.repeated(
    param.text('claims to keep for apps and policies, up to 8,192 characters in all'),
  ),
  oidcScope: param.option(
    param.text('the requested scopes; default: openid, and profile, email and groups if offered'),
  ),
  oidcRedirectUrl: param.option(
    param.text("the callback's URL; default: /oidc/callback at the request's host"),
  ),
  workloadIssuer: param.option(param.text('the required "iss" of workload JWTs')),
  workloadKeys: param.option(param.text('the file or URL of their JWKS or SPIFFE bundle')),
  workloadKeysCaFile: param.option(param.text('the CA certificate of that URL')),
  workloadKeysTokenFile: param.option(param.text('a file with the bearer token for that URL')),
  workloadAudience: param.optionOr(param.text('the required "aud" of workload JWTs'), 'troupe'),
  workloadRoles: param.repeated(param.text('SUBJECT=ROLE; a final * matches any ending')),
  workloadJoin: param.repeated(param.text('SUBJECT=KIND: lets it join as a trusted, local or proxy node')),
}

export type ExternalConfig = InputOf<typeof externalConfig>
export type Rule = readonly [pattern: string, value: string]

/** A group may contain `=`, as an LDAP name does. */
export function parseRules(setting: string, texts: readonly string[]): Rule[] {
  return texts.map((text) => {
    const [, pattern, value] = /^(.+)=([^=]+)$/s.exec(text) ?? []
    if (pattern !== undefined && value !== undefined) return [pattern.trim(), value.trim()]
    throw settingInvalid(setting, `${quote(text)} is not of the form NAME=VALUE`)
  })
}

/** Keys that arrive unencrypted over a network prove nothing. */
export function secureUrl(setting: string, text: string): URL {
  const url = URL.parse(text)
  const isLoopback = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(url?.hostname ?? '')
  if (url !== null && (url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback))) return url
  throw settingInvalid(setting, `${quote(text)} is not an HTTPS URL, or an HTTP URL on this machine`)
}

export function settingInvalid(setting: string, problem: string): Fault {
  return new Fault('config-invalid', `Cannot use the setting "identity.${setting}": ${problem}`, {
    hint: 'See docs/integrate/single-sign-on.md.',
  })
}
