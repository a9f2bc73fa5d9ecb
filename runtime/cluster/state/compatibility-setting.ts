// The cluster setting from which nodes of 0.8.0 take their defaults. With one value, they behave as this release does.
import type { SetSetting } from '../commands/command.ts'
import type { ClusterFacts } from './cluster-facts.ts'

export const sameBehaviour: SetSetting = { type: 'set', key: 'troupe.compatibility', value: '0.8' }

export function hasSameBehaviour(facts: ClusterFacts): boolean {
  return facts.setting(sameBehaviour.key) === sameBehaviour.value
}
