// Each removes one of the defaults that keep an app closed.
import type { Mutant } from './mutant.ts'

const tests = ['test/node/server/closed/every-way-in.integration.test.ts']

export const closedMutants: readonly Mutant[] = [
  {
    name: 'closed: a payload needs no schema',
    file: 'node/apps/user-payloads.ts',
    find: 'if (payload === undefined ||',
    plant: 'if (true ||',
    tests,
  },
  {
    name: "closed: a seat's data needs no schema",
    file: 'node/server/http/rooms/presence-data.ts',
    find: 'isOperator ? payload : undefined',
    plant: 'payload',
    tests,
  },
  {
    name: "closed: a user reads an error's text",
    file: 'node/server/http/fault-report.ts',
    find: '!seesAll && !isShown(fault)',
    plant: 'false',
    tests,
  },
  {
    name: "closed: a user reads the cause of a run's fault",
    file: 'node/features/workflows/operator/user-status.ts',
    find: '? withoutCause(fault) :',
    plant: '? fault :',
    tests,
  },
  {
    name: "closed: a mount grants operators' roles",
    file: 'node/server/http/mount/mount.ts',
    find: '.filter(isGranted)',
    plant: '',
    tests,
  },
  {
    name: 'closed: a watch needs no seat',
    file: 'node/server/http/live/seat-guard.ts',
    find: 'seatless.length < rules.length',
    plant: 'false',
    tests,
  },
  {
    name: 'closed: a rule opens every signal',
    file: 'node/apps/access-decision.ts',
    find: "if (message?.name === 'signal' &&",
    plant: 'if (false &&',
    tests,
  },
  {
    name: 'closed: only one rule counts for a query',
    file: 'node/apps/access-decision.ts',
    find: '  const unchecked = rules.filter(',
    plant: '  rules.splice(1)\n  const unchecked = rules.filter(',
    tests,
  },
  {
    name: 'closed: a query ignores allows',
    file: 'node/apps/access-decision.ts',
    find: 'rule?.allows &&',
    plant: 'undefined &&',
    tests,
  },
  {
    name: 'closed: any truthy answer allows',
    file: 'node/apps/access-decision.ts',
    find: ': answer === true',
    plant: ': Boolean(answer)',
    tests,
  },
  {
    name: 'closed: ids have no secret',
    file: 'runtime/durable/keys/handler-asks.ts',
    find: 'const secret = cell.host.idSecret()',
    plant: 'const secret = undefined',
    tests: ['test/node/server/closed/ids.integration.test.ts'],
    testName: 'another service',
  },
]
