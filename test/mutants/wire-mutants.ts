// Mutants of serialization, input validation and routing between runtimes.
import type { Mutant } from './mutant.ts'

const codec: readonly Mutant[] = [
  {
    name: 'a rolled-back record leaves its shapes marked as sent',
    file: 'transports/codec/body-writer.ts',
    find: 'if (this.#shapes.count > known) this.#shapes.rollBack(known)',
    plant: '',
  },
  {
    name: 'a record of fewer keys passes for one of more',
    file: 'transports/codec/body-writer.ts',
    find: 'if (!isOther && index === keys.length) return true',
    plant: 'if (!isOther) return true',
  },
  {
    name: 'a failed frame leaves its shapes marked as sent',
    file: 'transports/codec/body-writer.ts',
    find: 'this.#resetShapes()\n      this.#depth = 0',
    plant: 'this.#depth = 0',
  },
  {
    name: 'keys from a peer are not validated',
    file: 'transports/codec/body-reader.ts',
    find: "typeof key !== 'string' || isForbiddenKey(key)",
    plant: "typeof key !== 'string'",
  },
  {
    name: 'body depth is unbounded',
    file: 'transports/codec/body-reader.ts',
    find: 'if (this.#depth > bodyDepthMax) throw',
    plant: 'if (this.#depth > 1e9) throw',
  },
  {
    name: 'an incomplete character is accepted',
    file: 'transports/codec/body-reader.ts',
    find: 'this.#isWide ? text.toWellFormed() : text',
    plant: 'text',
  },
  {
    name: 'after a malformed body the next one is read',
    file: 'transports/codec/body-reader.ts',
    find: 'this.#needsReset = true',
    plant: '',
  },
  {
    name: 'a long text is cut at the end of its block',
    file: 'transports/codec/body-reader.ts',
    find: 'const isAlone = length > blockMax / 4',
    plant: 'const isAlone = false',
  },
].map((mutant) => ({ ...mutant, tests: ['test/transports/codec/body.test.ts'] }))

export const wireMutants: readonly Mutant[] = [
  ...codec,
  {
    name: 'a window update forgets the one before',
    file: 'transports/libp2p/window-updates.ts',
    find: 'this.#bytes += bytes',
    plant: 'this.#bytes = bytes',
    tests: ['test/transports/libp2p/window-updates.test.ts'],
  },
  {
    name: 'a node hears only those behind it',
    file: 'runtime/cluster/failure/heartbeat-peers.ts',
    find: 'return Math.min(steps, ring.length - steps) <= neighboursMax',
    plant: 'return index > at && steps <= neighboursMax',
    tests: ['test/runtime/cluster/failure/heartbeat-peers.test.ts'],
  },
  {
    name: 'signals pass those that came before the link',
    file: 'node/cluster/peers/peer-wire.ts',
    find: "const held = lane === 'signals' ? this.#early : this.#held",
    plant: 'const held = this.#held',
    tests: ['test/node/cluster/peers/peer-wire.test.ts'],
  },
  {
    name: 'new messages overtake held ones',
    file: 'node/cluster/peers/peer-wire.ts',
    find: 'if (listener !== undefined && isFree)',
    plant: 'if (listener !== undefined)',
    tests: ['test/node/cluster/peers/peer-wire.test.ts'],
  },
]
