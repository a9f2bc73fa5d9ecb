// What the `peers` suite compares. The jobs of one comparison share a process, as an application's actors do.
import { temporaryFolder } from '../journal/folder.ts'
import { erlang, erlangCluster, level, nact, troupe, troupeCluster } from './setups.ts'
import type { Job } from './job.ts'
import type { Setup } from './setups.ts'

export interface Comparison {
  /** By peer name. */
  readonly setups: { readonly troupe: Setup } & Readonly<Record<string, Setup>>
  /** By metric name. */
  readonly jobs: Readonly<Record<string, Job>>
}

function job(kind: Job['kind'], width: number, more?: Partial<Job>): Job {
  return { kind, width, handler: 'sync', payload: '100', ...more }
}

const remoteJobs = {
  'tell-100': job('tell', 1_000),
  'tell-1k': job('tell', 1_000, { payload: '1k' }),
  'tell-64k': job('tell', 100, { payload: '64k' }),
  'tell-mixed-await': job('tell', 1_000, { payload: 'mixed', handler: 'await' }),
  'offer-100': job('offer', 100),
  'ask-64': job('ask', 64),
  'ask-1': job('ask', 1),
}

const appendJobs = {
  'append-1': job('append', 1),
  'append-64': job('append', 64),
  'append-1024': job('append', 1_024),
}

const withJournal = troupe(() => ({ options: { journal: temporaryFolder() } }))

export const comparisons: Readonly<Record<string, Comparison>> = {
  local: {
    setups: { troupe: troupe(() => ({ options: {} })), erlang: erlang(1), nact },
    jobs: {
      'ping-pong': job('ring', 2),
      ring: job('ring', 100),
      'many-to-many': job('many', 100),
      tell: job('tell', 1_000),
      'tell-async': job('tell', 1_000, { handler: 'async' }),
      'tell-await': job('tell', 1_000, { handler: 'await' }),
      burst: job('tell', 50_000),
      offer: job('offer', 1_000),
      'ask-64': job('ask', 64),
      'ask-64-async': job('ask', 64, { handler: 'async' }),
      spawn: job('spawn', 1_000),
    },
  },
  threads: {
    setups: {
      troupe: troupe(() => ({ options: { threads: 2 }, senders: { thread: 1 }, receivers: { thread: 2 } })),
      erlang: erlang(2),
    },
    jobs: {
      'tell-100': remoteJobs['tell-100'],
      'tell-64k': remoteJobs['tell-64k'],
      'ping-pong': job('ring', 2),
      'ask-64': remoteJobs['ask-64'],
    },
  },
  remote: {
    setups: { troupe: troupeCluster({ nodes: 2, threads: 0, isDurable: false }), erlang: erlangCluster },
    jobs: remoteJobs,
  },
  'remote-workers': {
    setups: { troupe: troupeCluster({ nodes: 2, threads: 1, isDurable: false }), erlang: erlangCluster },
    jobs: remoteJobs,
  },
  durable: { setups: { troupe: withJournal, 'classic-level': level }, jobs: appendJobs },
  replicated: {
    setups: { troupe: troupeCluster({ nodes: 3, threads: 0, isDurable: true }), 'classic-level': level },
    jobs: appendJobs,
  },
  entities: {
    setups: { troupe: withJournal },
    // The heap jobs come first and stay below `residentMax`, so that no eviction frees memory during them.
    jobs: {
      'idle-actor': job('actor-heap', 10_000),
      'active-entity': job('entity-heap', 10_000),
      'active-durable-entity': job('entity-heap', 10_000, { handler: 'durable' }),
      activate: job('activate', 1_000),
      'activate-durable': job('activate', 1_000, { handler: 'durable' }),
    },
  },
}
