// The record of a tenant's erasure. It is outside the tenant, whose own code may have begun the erasure, and it stays for good.
import { compiled } from '../../../runtime/definitions/definition.ts'
import { defineEntity } from '../../../runtime/definitions/entity.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { callNode } from '../../../runtime/handlers/node-calls.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

/** How often an unfinished erasure of a tenant is started again, in case its node has ended. */
export const tenantErasureRetryMs = 30_000

const definition = defineEntity('troupe.erased-tenant', {
  state: (tenant) => ({ tenant, phase: 'new' as 'new' | 'erasing' | 'erased' }),
  internal: true,
  on: {
    begin(self) {
      self.state.phase = 'erasing'
      self.every(tenantErasureRetryMs, 'resume', undefined, { durable: true })
    },
    resume(self) {
      const { host } = localRef(self.ref)
      const { state, log } = self
      const request = { type: 'admin', method: 'eraseTenant', args: [state.tenant] } as const
      const warn = (error: unknown): void =>
        log.warn(`The erasure is unfinished: ${describeThrown(error).message}`)
      self.task(() => callNode(host, request).catch(warn), { key: 'erasure', isInterruptible: true })
    },
    finish(self) {
      self.state.phase = 'erased'
      self.cancel('resume')
    },
  },
})

/** Its key is the tenant's id. The tenant counts as erased as soon as it has a state. */
export const tombstone: ActorDefinition = compiled(definition)
