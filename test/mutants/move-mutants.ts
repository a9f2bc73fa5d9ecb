// Mutants of migration between nodes.
import type { Mutant } from './mutant.ts'

const tests = {
  moves: ['test/node/cluster/moves/moves.test.ts'],
  whole: ['test/node/cluster/moves/preserved-state.test.ts'],
  broken: ['test/node/cluster/moves/interrupted-moves.integration.test.ts'],
  durable: ['test/node/cluster/moves/durable-moves.test.ts'],
  fate: ['test/node/cluster/moves/inbound-outcome.test.ts'],
  rehoming: ['test/node/cluster/moves/commit.test.ts'],
  serialized: ['test/node/cluster/moves/serialized-subtree.test.ts'],
} as const satisfies Record<string, readonly string[]>

export const moveMutants: readonly Mutant[] = [
  {
    name: 'a root is visible on the target before the move commits',
    file: 'node/cluster/moves/inbound.ts',
    find: '    arrival.hide()\n',
    plant: '',
    tests: tests.whole,
  },
  {
    name: 'the tail overtakes the decision',
    file: 'node/cluster/change-handlers.ts',
    find: 'if (change.from === this.#deps.member()) this.#deps.links',
    plant: 'if (change.from === -1) this.#deps.links',
    tests: tests.whole,
  },
  {
    name: 'a target wakes a root that it is to start anew',
    file: 'node/cluster/moves/inbound-outcome.ts',
    find: 'home.member === self && home.isSettled',
    plant: 'home.member === self',
    tests: tests.fate,
  },
  {
    name: 'a target lets a root go that the council has not decided about',
    file: 'node/cluster/moves/inbound-outcome.ts',
    find: "return isSourceThere ? 'waits' : 'goes'",
    plant: "return 'goes'",
    tests: tests.moves,
  },
  {
    name: 'a source goes on when the council gives no answer',
    file: 'node/cluster/moves/commit.ts',
    find: "if (answer?.type === 'refused')",
    plant:
      "if (answer === undefined) return { type: 'stays', fault: undefined as never }\n    if (answer.type === 'refused')",
    tests: tests.rehoming,
  },
  {
    name: 'a source believes an answer more than its log',
    file: 'node/cluster/moves/commit.ts',
    find: 'if (home?.epoch !== mark.epoch)',
    plant: "if (answer?.type === 'rehomed')",
    tests: tests.rehoming,
  },
  {
    name: 'remote watchers are dropped on a move',
    file: 'node/hosting/directory/node-directory.ts',
    find: 'if (captured.cells[index]?.isWatched === true) this.watches.movedTo(path, node)',
    plant: 'void index',
    tests: tests.whole,
  },
  {
    name: 'the reply to a queued ask is lost on a move',
    file: 'node/hosting/root-moves/carried-asks.ts',
    find: 'const proxy = replies.open(new ProxiedAsk(origin), responder)',
    plant: 'const proxy = id',
    tests: tests.whole,
  },
  {
    name: 'an unnamed root changes identity on a move',
    file: 'node/cluster/moves/outbound.ts',
    find: '{ ...first, key: captured.path }',
    plant: 'first',
    tests: tests.moves,
  },
  {
    name: 'an unnamed root cannot leave a draining node',
    file: 'runtime/cluster/commands/home-handlers.ts',
    find: "!rootPath.includes('$') || !rootPath.startsWith(`${member.name}/`)",
    plant: "rootPath !== ''",
    tests: tests.moves,
  },
  {
    name: 'a corrupt serialized subtree is restored',
    file: 'node/cluster/moves/serialized-subtree.ts',
    find: 'if (checksumOf(body, attachments) !== checksum) {',
    plant: 'if (checksum < 0) {',
    tests: tests.serialized,
  },
  {
    name: 'a failed restore leaves a partial subtree',
    file: 'runtime/migration/restore.ts',
    find: 'for (const cell of populated) removeRestoredCell(cell)',
    plant: '',
    tests: tests.serialized,
  },
  {
    name: 'an actor writes where its records were before',
    file: 'node/cluster/moves/inbound.ts',
    find: 'if (arrival.isDurable) void',
    plant: 'if (arrival.isDurable && epoch < 0) void',
    tests: tests.durable,
  },
  {
    name: 'the last records stay behind',
    file: 'node/cluster/moves/outbound.ts',
    find: '\n    await this.#transferRecords(move)\n    // The attachments',
    plant: '    // The attachments',
    tests: tests.durable,
  },
]
