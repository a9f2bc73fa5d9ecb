// Liveness and readiness probes.
import type { FastifyInstance } from 'fastify'
import type { Node } from '../node.ts'
import type { HttpContext } from './http-context.ts'

export type Health = 'ok' | 'frozen' | 'draining'

/** A frozen node has lost its lease, and runs no actors until it reaches a majority again. */
export function healthOf({ cluster }: Node): Health {
  if (cluster === undefined) return 'ok'
  if (!cluster.mayAct) return 'frozen'
  return cluster.facts.member(cluster.member)?.status === 'draining' ? 'draining' : 'ok'
}

export function addHealthRoutes(http: FastifyInstance, { node, version }: HttpContext): void {
  const probe = { config: { role: 'public', rateLimit: false } } as const
  http.get('/livez', probe, () => ({ status: 'ok' }))
  for (const path of ['/readyz', '/health']) {
    http.get(path, probe, (_, reply) => {
      const status = healthOf(node)
      return reply.code(status === 'ok' ? 200 : 503).send({ status, node: node.name, version })
    })
  }
}
