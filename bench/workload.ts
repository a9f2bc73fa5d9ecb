// A workload is one job, implemented by Troupe and by the baselines it is compared with.

/** An implementation under test: Troupe, a minimal version of the same design (`limit`), or a standard alternative. */
export type Peer = 'troupe' | 'limit' | 'postmessage' | 'classic-level' | 'tls'

/** All of them, in the order of the columns. */
export const peers: readonly Peer[] = ['troupe', 'limit', 'postmessage', 'classic-level', 'tls']

/** What one repetition measured: the name of a figure, such as `tell/msg`, to its value. */
export type Sample = Readonly<Record<string, number>>

/** Runs and measures the job once, starting and ending idle. */
export type Repetition = () => Promise<Sample>

/** A setup function per peer, run once per process. Peers without one are skipped. */
export type Workload = Readonly<Partial<Record<Peer, () => Promise<Repetition>>>>

/** @param sinceMs the start time from `performance.now` */
export function perSecond(count: number, sinceMs: number): number {
  return (count * 1_000) / (performance.now() - sinceMs)
}
