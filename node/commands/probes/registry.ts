// The registry of probes.
import { preflightProbe } from './preflight.ts'
import { eventsProbe } from './lifecycle-events.ts'
import { paths } from './paths.ts'
import { statisticsProbes } from '../api/registry.ts'
import { tallies } from './message-counts.ts'
import { threadStatsProbe } from './thread-stats.ts'
import type { AnyProbe, AnyStreamProbe } from './probe.ts'

export const probes: readonly AnyProbe[] = [
  preflightProbe,
  paths,
  tallies,
  threadStatsProbe,
  ...statisticsProbes,
]

export const streamProbes: readonly AnyStreamProbe[] = [eventsProbe]
