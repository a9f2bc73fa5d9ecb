// An entity that stores one complete subtree of leaves. Its key is the subtree's root, so it cannot be overwritten.
import { defineActor } from 'troupe'
import { openRequest } from './signed-request.ts'
import type { Signed } from 'troupe/identity'

/** Leaves per tile. It is part of the stored format, and must be a power of two. */
export const tileSize: number = 512

export const tile = defineActor('ledger-tile', {
  state: (root: string) => ({ root, leaves: '' }),
  events: {
    stored(state, leaves: string) {
      state.leaves = leaves
    },
  },
  on: {
    async store(self, signed: Signed): Promise<void> {
      const leaves = openRequest(self, `store ${self.state.root}`, signed)
      if (self.state.leaves === '') await self.persist('stored', leaves)
    },
    load(self, signed: Signed): string {
      openRequest(self, `load ${self.state.root}`, signed)
      return self.state.leaves
    },
  },
})
