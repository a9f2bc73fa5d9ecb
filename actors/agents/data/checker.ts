// One actor per node that reads schemas and checks drafts within a project's environment.
import { defineActor } from 'troupe'
import { actorEnvironment, describeSource } from 'troupe/pipelines'
import { checkDraft } from './check.ts'
import { inferRelationships } from './schema.ts'
import type { CheckReport } from './check.ts'
import type { Draft } from './draft.ts'
import type { DataScope } from './tools.ts'

export const checkerPath = 'agents/checker'

export const checker = defineActor('agents-checker', {
  on: {
    async check(
      self,
      { project, source, draft, caseCount }: DataScope & { draft: Draft; caseCount: number },
    ): Promise<CheckReport> {
      const options = { environment: actorEnvironment(self, project), signal: self.signal }
      return checkDraft(draft, inferRelationships(await describeSource(source, options)), caseCount, options)
    },
  },
  readOnly: ['check'],
})
