// The format levels at which the council's rules have changed. An old log must replay to the state that it once gave.

export const councilLevels = {
  sickNodeDrain: 6,
  servingHandoffs: 6,
  pinnedShards: 6,
  baselines: 7,
  visitorEnds: 7,
  keptHandoffMail: 7,
  splitCopies: 8,
  retiredNodes: 9,
  copiesOfStoppedActors: 9,
} as const
