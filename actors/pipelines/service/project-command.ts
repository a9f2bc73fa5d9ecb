// Declares commands that require a role in one project.
import { defineCommand, param } from 'troupe'
import { authorizeProject } from 'troupe/identity'
import { checkName, projectEnvironment } from '../execution/environment.ts'
import { askCatalog, PipelineClient } from '../orchestration/pipeline-client.ts'
import type { AppCommand, AppCommandContext, Caller, Node } from 'troupe'
import type { Environment } from '../execution/environment.ts'

export const roles = {
  'pipeline-result-reader': { summary: 'reads the results of pipelines, and nothing else' },
  'pipeline-viewer': { summary: 'sees pipelines, runs and logs' },
  'pipeline-runner': { summary: 'starts and cancels runs', includes: ['pipeline-viewer'] },
  'pipeline-editor': { summary: 'edits pipelines and reads their data', includes: ['pipeline-runner'] },
  'pipeline-owner': {
    summary: 'manages connections',
    includes: ['pipeline-editor', 'pipeline-result-reader'],
  },
}

export type ProjectRole = keyof typeof roles

interface ProjectAccess {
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
    run(input: Parameters<Spec<P, R>['run']>[0], context: AppCommandContext & ProjectAccess): Promise<R>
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
      const access = await enterProject(context.node, context.caller, {
        action,
        role,
        project: input.project,
      })
      return spec.run(input as never, { ...context, ...access })
    },
  })
}

/** Rejects with `access-denied` or `project-unknown`. */
export async function enterProject(
  node: Node,
  caller: Caller,
  request: { action: string; role: ProjectRole; project: string },
): Promise<ProjectAccess> {
  const project = checkName('project', request.project)
  await authorizeProject(node, caller, request)
  await askCatalog(node, (ref) => ref.ask('pipelines', project))
  return {
    project,
    pipeline: (name) => new PipelineClient(node, project, name),
    environment: projectEnvironment(node, project),
  }
}
