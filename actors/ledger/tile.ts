// An entity that stores one complete subtree: its leaves, or the roots of its tiles.
// Its key is the subtree's root, so it cannot be overwritten.
import { defineActor } from 'troupe'

/** Leaves per tile. It is part of the stored format, and must be a power of two. */
export const tileSize: number = 512
/** Leaves per group of tiles. */
export const groupSize: number = tileSize * tileSize

export const tile = defineActor('ledger-tile', {
  state: (root: string) => ({ root, leaves: '' }),
  events: {
    stored(state, leaves: string) {
      state.leaves = leaves
    },
  },
  internal: true,
  on: {
    async store(self, leaves: string): Promise<void> {
      if (self.state.leaves === '') await self.persist('stored', leaves)
    },
    load: (self): string => self.state.leaves,
  },
})
