// Probe for the size of a root's subtree and anything that prevents moving it.
import { actorAt } from './actor-at.ts'
import { surveyOf } from '../threads/survey.ts'
import type { Probe } from './probe.ts'
import type { Survey } from '../threads/survey.ts'

export type Burden = Pick<Survey, 'actors' | 'messages' | 'bytes' | 'flaw'>

export const burden: Probe<{ readonly path: string }, Burden> = {
  name: 'burden',
  run(ground, { path }) {
    const { actors, messages, bytes, flaw } = surveyOf(actorAt(ground, path), { isWeighed: true })
    return { actors, messages, bytes, flaw }
  },
}
