// Liveness and readiness probes.
import { pendingCopiesOf, withEstimate } from '../../../cluster/mirrors/catch-up/initial-copies.ts'
import type { CopyProgress } from '../../../cluster/mirrors/catch-up/initial-copies.ts'
import type { FastifyInstance } from 'fastify'
import type { NodeHealth } from '../../../cluster/membership/member-lifecycle.ts'
import type { Node } from '../../../node.ts'
import type { HttpContext } from '../http-context.ts'

export type Health = NodeHealth['status']

/** A standalone node depends only on its disk. Call it periodically, so that a recovered disk is noticed. */
export function healthReport({ cluster, journalUpkeep }: Node): NodeHealth {
  if (cluster !== undefined) return cluster.health
  const problem = journalUpkeep?.checkWrites?.()
  if (problem === undefined) return { status: 'ok' }
  return { status: problem.isPermanent ? 'failed' : 'impaired', fault: problem.fault }
}

export function healthOf(node: Node): Health {
  return healthReport(node).status
}

/** The probes are public, so they give the code of a fault and not its message. */
export function addHealthRoutes(http: FastifyInstance, { node, version }: HttpContext): void {
  const probe = { config: { role: 'public', rateLimit: false } } as const
  http.get('/livez', probe, (_, reply) => {
    const leak = node.leaks?.fault
    const { status, fault } = leak === undefined ? healthReport(node) : { status: 'failed', fault: leak }
    return status === 'failed' ? reply.code(503).send({ status, reason: fault?.code }) : { status: 'ok' }
  })
  for (const path of ['/readyz', '/health']) {
    http.get(path, probe, (_, reply) => {
      const { status, fault } = healthReport(node)
      const copies = status === 'ok' ? pendingCopies(node) : undefined
      if (copies !== undefined)
        return reply.code(503).send({ status: 'copying', copies, node: node.name, version })
      return reply
        .code(status === 'ok' ? 200 : 503)
        .send({ status, reason: fault?.code, node: node.name, version })
    })
  }
}

function pendingCopies({ cluster, runtime }: Node): CopyProgress | undefined {
  if (cluster === undefined) return undefined
  const progress = pendingCopiesOf(cluster)
  return progress && withEstimate(cluster, progress, runtime.host.clock.now())
}
