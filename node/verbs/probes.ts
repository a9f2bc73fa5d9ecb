// The registry of probes.
import { preflightProbe } from './burden.ts'
import { eventsProbe } from './news.ts'
import { paths } from './paths.ts'
import { rootLoadProbe } from './shares.ts'
import { tallies } from './tallies.ts'
import { threadStatsProbe } from './vitals.ts'
import type { AnyProbe, AnyStreamProbe } from './probe.ts'

export const probes: readonly AnyProbe[] = [preflightProbe, paths, rootLoadProbe, tallies, threadStatsProbe]

export const streamProbes: readonly AnyStreamProbe[] = [eventsProbe]
