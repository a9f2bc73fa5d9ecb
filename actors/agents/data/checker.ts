// One actor per node that reads schemas and checks drafts within a project's environment.
import { defineActor } from 'troupe'
import { actorEnvironment } from 'troupe/pipelines'
import { checkDefinition, checkDraft } from './check.ts'
import { profileTables } from './profile.ts'
import { describeScope } from './scope.ts'
import type { Self } from 'troupe'
import type { InspectOptions, Pipeline, SourceTable } from 'troupe/pipelines'
import type { CheckReport, DefinitionCheck } from './check.ts'
import type { Draft } from './draft.ts'
import type { DataScope } from './scope.ts'

export const checkerPath = 'agents/checker'

function optionsOf(self: Pick<Self, 'ref' | 'lookup' | 'node' | 'signal'>, project: string): InspectOptions {
  return { environment: actorEnvironment(self, project), signal: self.signal }
}

export const checker = defineActor('agents-checker', {
  on: {
    async check(
      self,
      {
        draft,
        caseCount,
        pipeline,
        ...scope
      }: DataScope & { draft: Draft; caseCount: number; pipeline: Pipeline | undefined },
    ): Promise<CheckReport> {
      const options = { ...optionsOf(self, scope.project), sharesNoValues: scope.sharesNoValues }
      return checkDraft(draft, await describeScope(scope, options), caseCount, options, pipeline)
    },
    checkDefinition: (
      self,
      request: DefinitionCheck & Pick<DataScope, 'project' | 'sharesNoValues'>,
    ): Promise<CheckReport> =>
      checkDefinition(request, {
        ...optionsOf(self, request.project),
        sharesNoValues: request.sharesNoValues,
      }),
    profile: (
      self,
      { project, tables }: { project: string; tables: readonly SourceTable[] },
    ): Promise<string> => profileTables(tables, optionsOf(self, project)),
  },
  readOnly: ['check', 'checkDefinition', 'profile'],
  // A check reads whole sources.
  stuckMs: 3_600_000,
})
