// The HTTP routes of a command, for both the router and the OpenAPI document.
import type { AnySignature, HttpBinding } from '../../commands/framework/signature.ts'

/** One-word built-in commands that are not about actors. */
const clusterCommands = new Set([
  'nodes',
  'views',
  'homes',
  'mirrors',
  'routes',
  'reroute',
  'filter',
  'drain',
])
const journalCommands = new Set(['events', 'projections', 'replay'])

/** Every command accepts a POST here. */
export function commandBinding(name: string): HttpBinding {
  return { method: 'POST', path: `/commands/${name.replaceAll(' ', '/')}` }
}

/** An app command's declared route, or the routes of a built-in command. */
export function restBindings({ name, http, risk }: AnySignature, isBuiltIn: boolean): HttpBinding[] {
  if (http !== undefined) return [http]
  // The routes of these two also serve exposed messages.
  if (!isBuiltIn || name === 'ask' || name === 'tell') return []
  const methods = risk === 'high' ? (['POST'] as const) : (['GET', 'POST'] as const)
  return methods.map((method) => ({ method, path: builtInPath(name) }))
}

function builtInPath(name: string): string {
  if (name.includes(' ')) return `/${name.replaceAll(' ', '/')}`
  if (name === 'cluster') return '/cluster/status'
  if (clusterCommands.has(name)) return `/cluster/${name}`
  return journalCommands.has(name) ? `/journal/${name}` : `/actors/${name}`
}
