// The cluster setting that holds the compatibility of nodes that do not choose their own.
import { isCompatibility } from '../../compatibility.ts'
import { formatLevels } from '../../format-level.ts'
import type { Compatibility } from '../../compatibility.ts'
import type { SetSetting } from '../commands/command.ts'
import type { ClusterFacts } from './cluster-facts.ts'

const key = 'troupe.compatibility'

/** Without the setting, a cluster that has never been finalized can still have nodes of 0.2.0, and behaves like them. */
export function clusterCompatibility(facts: ClusterFacts, fallback?: Compatibility): Compatibility {
  const stored = facts.setting(key)
  if (isCompatibility(stored)) return stored
  return fallback ?? (facts.formatLevel < formatLevels.finalizeCommand ? '0.2' : 'current')
}

export function setCompatibility(value: Compatibility): SetSetting {
  return { type: 'set', key, value }
}
