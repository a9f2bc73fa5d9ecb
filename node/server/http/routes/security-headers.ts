// Sets the security headers of the apps' routes.
import { fastifyHelmet } from '@fastify/helmet'
import helmet from 'helmet'
import { policyDirectives } from '../../front-end/front-end.ts'
import type { FastifyInstance } from 'fastify'

/** The plugin would compile the policy for each request, so it serves only the routes that have options of their own. */
export async function addSecurityHeaders(http: FastifyInstance, origins: readonly string[]): Promise<void> {
  const policy = {
    contentSecurityPolicy: { useDefaults: false, directives: policyDirectives(origins) },
    strictTransportSecurity: false,
    // With `no-referrer`, browsers send `Origin: null` with a page's own forms.
    referrerPolicy: { policy: 'same-origin' },
  } as const
  await http.register(fastifyHelmet, { ...policy, global: false })
  // Nothing in the policy depends on the request, so its headers are recorded once.
  const changes: [name: string, value?: string][] = []
  const recorder = {
    setHeader: (name: string, value: string) => changes.push([name, value]),
    removeHeader: (name: string) => changes.push([name]),
  }
  helmet(policy)({} as never, recorder as never, () => {})
  http.addHook('onRequest', ({ routeOptions }, { raw }, proceed) => {
    if ('helmet' in routeOptions.config) return proceed()
    for (const [name, value] of changes)
      if (value === undefined) raw.removeHeader(name)
      else raw.setHeader(name, value)
    proceed()
  })
}
