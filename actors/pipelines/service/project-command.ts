// Declares commands that require a role in one project.
import { defineCommand, param } from 'troupe'
import { authorizeProject } from 'troupe/identity'
import { checkName, projectEnvironment } from '../execution/environment.ts'
import { askCatalog, PipelineClient } from '../orchestration/pipeline-client.ts'
import type { AppCommand, AppCommandContext } from 'troupe'
import type { Environment } from '../execution/environment.ts'

export const roles = {
  'pipeline-viewer': { summary: 'sees pipelines, runs and logs' },
  'pipeline-runner': { summary: 'starts and cancels runs', includes: ['pipeline-viewer'] },
  'pipeline-editor': { summary: 'edits pipelines and reads their data', includes: ['pipeline-runner'] },
  'pipeline-owner': { summary: 'manages connections', includes: ['pipeline-editor'] },
}

export type ProjectRole = keyof typeof roles

interface ProjectContext extends AppCommandContext {
  readonly project: string
  readonly environment: Environment
  pipeline(this: void, name: string): PipelineClient
}

type ParameterTable = AppCommand['parameters']
type Spec<P extends ParameterTable, R> = Parameters<typeof defineCommand<P, Promise<R>>>[0]

export const pipelineName = param.text('pipeline name')

export function projectCommand<P extends ParameterTable, R>(
  spec: Omit<Spec<P, R>, 'run' | 'role'> & {
    readonly role: ProjectRole
    run(input: Parameters<Spec<P, R>['run']>[0], context: ProjectContext): Promise<R>
  },
): AppCommand {
  const { name: action, role } = spec
  return defineCommand({
    ...(spec as Pick<AppCommand, 'name' | 'summary'>),
    role: 'user',
    details: `${spec.details ?? ''} Requires the role ${role} in the project.`.trim(),
    parameters: {
      ...(spec.parameters as object),
      project: param.optionOr(param.text('project name'), 'default'),
    },
    async run(input, context): Promise<unknown> {
      const { node, caller } = context
      const project = checkName('project', input.project)
      await authorizeProject(node, caller, { action, role, project })
      await askCatalog(node, (ref) => ref.ask('pipelines', project))
      const pipeline = (name: string): PipelineClient => new PipelineClient(node, project, name)
      return spec.run(input as never, {
        ...context,
        project,
        pipeline,
        environment: projectEnvironment(node, project),
      })
    },
  })
}
