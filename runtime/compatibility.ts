// The behaviours in which releases 0.2.0 and 0.3.0 contradict each other. docs/operations/upgrade.md has the same table.

/** `0.2` selects the behaviour of release 0.2.0 where later releases contradict it. */
export type Compatibility = '0.2' | 'current'

export interface Behaviour {
  /** Whether any error of a workflow step means that the step had no effect. Otherwise only a refusal does. */
  readonly stepErrorIsRefusal: boolean
  /** Whether a run whose function returns completes although a step with a compensation has an unknown outcome. */
  readonly completesWithUncertainStep: boolean
  /** Whether a second `flow.child` with the same key and input gets the first child's result, or `child-conflict`. */
  readonly sharesRepeatedChild: boolean
  /** Whether a query without `allowIncomplete` fails if an entity cannot be indexed, or leaves the entity out. */
  readonly failsIncompleteQuery: boolean
}

/** This table records past differences. A new change of behaviour must be opt-in instead. */
const behaviours: Readonly<Record<Compatibility, Behaviour>> = {
  '0.2': {
    stepErrorIsRefusal: true,
    completesWithUncertainStep: true,
    sharesRepeatedChild: true,
    failsIncompleteQuery: true,
  },
  current: {
    stepErrorIsRefusal: false,
    completesWithUncertainStep: false,
    sharesRepeatedChild: false,
    failsIncompleteQuery: false,
  },
}

export function behaviourOf(host: { compatibility(): Compatibility }): Behaviour {
  return behaviours[host.compatibility()]
}

export function isCompatibility(value: unknown): value is Compatibility {
  return typeof value === 'string' && Object.hasOwn(behaviours, value)
}
