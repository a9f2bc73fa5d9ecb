// The registry of probes.
import { preflightProbe } from './admin/probes/preflight.ts'
import { eventsProbe } from './admin/probes/lifecycle-events.ts'
import { paths } from './framework/dispatch/paths.ts'
import { statisticsProbes } from './query-registry.ts'
import { tallies } from './admin/probes/message-counts.ts'
import { threadStatsProbe } from './admin/probes/thread-stats.ts'
import { threadTrace } from './admin/tracing/thread-trace.ts'
import type { AnyProbe } from './framework/dispatch/probe.ts'
import type { StreamQuery } from './framework/dispatch/open-sources.ts'

export const probes: readonly AnyProbe[] = [
  preflightProbe,
  paths,
  tallies,
  threadStatsProbe,
  ...statisticsProbes,
]

export const streamProbes: readonly StreamQuery<never, unknown>[] = [eventsProbe, threadTrace]
