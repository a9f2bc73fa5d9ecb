// The registry of probes.
import { burden } from './burden.ts'
import { news } from './news.ts'
import { paths } from './paths.ts'
import { shares } from './shares.ts'
import { tallies } from './tallies.ts'
import { vitals } from './vitals.ts'
import type { AnyProbe, AnyStreamProbe } from './probe.ts'

export const probes: readonly AnyProbe[] = [burden, paths, shares, tallies, vitals]

export const streamProbes: readonly AnyStreamProbe[] = [news]
