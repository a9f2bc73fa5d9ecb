// The cluster setting that holds the compatibility of nodes that do not choose their own.
import { expulsionSilenceMs, silenceMsMin } from '../failure/timing.ts'
import { behaviourOf, isCompatibility, unpinnedCompatibility } from '../../compatibility.ts'
import type { Behaviour, Compatibility } from '../../compatibility.ts'
import type { SetSetting } from '../commands/command.ts'
import type { ClusterFacts } from './cluster-facts.ts'

const key = 'troupe.compatibility'

/** The format level of release 0.3.0. */
const level03 = 4

/** Without the setting, a cluster that can still have nodes of 0.2.0 or 0.3.0 behaves like them. */
export function clusterCompatibility(facts: ClusterFacts, fallback?: Compatibility): Compatibility {
  const stored = facts.setting(key)
  if (isCompatibility(stored)) return stored
  if (fallback !== undefined) return fallback
  if (facts.formatLevel > level03) return unpinnedCompatibility()
  return facts.formatLevel === level03 ? '0.3' : '0.2'
}

export function setCompatibility(value: Compatibility): SetSetting {
  return { type: 'set', key, value }
}

/** How long a member that may only be paused can be silent before it is removed. */
export function toleratedSilenceMs(facts: ClusterFacts): number {
  return clusterBehaviour(facts).toleratesLongerSilence ? expulsionSilenceMs.long : expulsionSilenceMs.brief
}

/** How long a member can hear nobody before it is removed. */
export function toleratedDeafnessMs(facts: ClusterFacts): number {
  return clusterBehaviour(facts).toleratesBriefPartitions ? toleratedSilenceMs(facts) : silenceMsMin
}

function clusterBehaviour(facts: ClusterFacts): Behaviour {
  return behaviourOf({ compatibility: () => clusterCompatibility(facts) })
}
