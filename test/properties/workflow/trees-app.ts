// A workflow that runs a tree of children as its input describes, and notes its effects outside the cluster.
import { defineWorkflow, Fault } from 'troupe'

export interface Plan {
  readonly key: string
  readonly children: readonly Plan[]
  readonly stepMs: number
  /** `race` returns after `stepMs` without its children, `wait` never returns, and `doubt` has a step of unknown outcome. */
  readonly ending: 'return' | 'race' | 'fail' | 'wait' | 'doubt'
}

export const world = {
  sleep: async (_ms: number) => {},
  /** The idempotency keys with which each effect and each compensation has taken place, by run and step. */
  effects: new Map<string, Set<string>>(),
  lateStarts: [] as string[],
}

function note(name: string, key: string): void {
  world.effects.set(name, (world.effects.get(name) ?? new Set()).add(key))
}

export const tree = defineWorkflow('tree', async (flow, { children, stepMs, ending }: Plan) => {
  const undoing = (name: string) => ({
    async compensate(_, { idempotencyKey }) {
      note(`${flow.id} undo ${name}`, idempotencyKey)
      await world.sleep(stepMs)
    },
  })
  const step = (name: string, isLost = false) =>
    flow.step(
      name,
      async ({ idempotencyKey, attempt, signal }) => {
        if (attempt === 1 && signal.reason?.code === 'workflow-cancelled') world.lateStarts.push(flow.id)
        note(`${flow.id} do ${name}`, idempotencyKey)
        await world.sleep(stepMs)
        if (isLost) throw new Error('connection reset')
      },
      { ...undoing(name), retry: { attemptsMax: 1 } },
    )
  await step('first')
  const all = Promise.all(children.map((child) => flow.child(tree, child.key, child, undoing(child.key))))
  if (ending === 'race') return void (await Promise.race([all, flow.sleep('patience', stepMs)]))
  const own = flow.sleep('pause', stepMs).then(async () => {
    await step('second', ending === 'doubt')
    if (ending === 'fail') throw new Fault('tree-refused', 'Refused')
    if (ending === 'wait') await flow.waitFor('never')
  })
  await Promise.all([all, own])
})
