// Probe for the size of a root's subtree and anything that prevents moving it.
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { preflightOf } from '../../../hosting/root-moves/preflight.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { PreflightReport } from '../../../hosting/root-moves/preflight.ts'

export type PreflightResult = Pick<PreflightReport, 'actors' | 'messages' | 'bytes' | 'flaw'>

export const preflightProbe: Probe<{ readonly path: string }, PreflightResult> = {
  name: 'burden',
  run(local, { path }) {
    const { actors, messages, bytes, flaw } = preflightOf(actorAt(local, path), { isWeighed: true })
    return { actors, messages, bytes, flaw }
  },
}
