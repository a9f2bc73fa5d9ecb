// Bugs of child runs. Unless one names other tests, the random trees of runs must detect it.
import type { Mutant } from './mutant.ts'

const folder = 'node/features/workflows'

export const workflowMutants: readonly Mutant[] = [
  {
    name: 'a parent that leaves a shared child is still counted',
    file: `${folder}/history/history.ts`,
    find: '    history.waitingCalls.delete(call)\n',
    plant: '',
  },
  {
    name: 'any parent cancels a shared child',
    file: `${folder}/run.ts`,
    find: '    if (isShared) ',
    plant: '    if (false) ',
  },
  {
    name: 'a parent that joins a child is not counted',
    file: `${folder}/children/waiting-parents.ts`,
    find: '  return isActive(history) && !waitingCallsOf(history).has(call)',
    plant: '  return false',
    // It matters only for the first seconds of a wait, which the trees do not judge.
    tests: ['test/node/features/workflows/children.test.ts'],
  },
  {
    name: 'a failed parent ignores its cancellation',
    file: `${folder}/steps/step-runner.ts`,
    find: 'if (isChild !== true || step?.status',
    plant: 'if (true || step?.status',
  },
  {
    name: 'a child never reports its end',
    file: `${folder}/children/parent-reports.ts`,
    find: '  for (const parent of parents.slice(0, count))\n',
    plant: '  for (const parent of parents.slice(0, 0))\n',
  },
  {
    name: 'a cancelled child is compensated by its parent too',
    file: `${folder}/replay/compensation.ts`,
    find: "if ((step.status === 'failed' || isKept) &&",
    plant: "if (((step.status === 'failed' && request.isChild !== true) || isKept) &&",
  },
].map((mutant) => Object.assign({ tests: ['test/properties/workflow/trees.slow.test.ts'] }, mutant))
