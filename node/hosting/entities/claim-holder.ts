// The entity type whose idempotency keys hold the claims of commands; see `apps/call-claims.ts`.
// No app loads it. A node registers it at its first keyed command, or when another node has announced it.
import { compiled } from '../../../runtime/definitions/definition.ts'
import { defineEntity } from '../../../runtime/definitions/entity.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

/** The payload is the digest of the input, so another input is refused. The rest differs between attempts. */
const holder = defineEntity('troupe.calls', {
  state: () => ({}),
  on: {
    claim({ metadata }, _input: string): string {
      if (metadata['claim'] === undefined)
        throw new Fault('key-reused', 'No earlier attempt has made this claim')
      return metadata['claim']
    },
  },
})

export const claimHolder: ActorDefinition = compiled(holder)
