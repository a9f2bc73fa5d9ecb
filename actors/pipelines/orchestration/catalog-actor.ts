// The names of all projects and of their pipelines.
import { defineActor, Fault } from 'troupe'

/** Pipelines in one project, including deleted ones. */
const projectPipelinesMax = 1000

export const catalogActor = defineActor('pipeline-catalog', {
  state: (_key: string) => ({
    projects: new Map<string, string[]>([
      ['default', []],
      ['system', []],
    ]),
  }),
  events: {
    projectAdded(state, project: string) {
      state.projects.set(project, [])
    },
    pipelineAdded(state, { project, name }: { project: string; name: string }) {
      state.projects.get(project)?.push(name)
    },
  },
  on: {
    async addProject(self, project: string) {
      const { projects } = self.state
      if (projects.has(project)) return
      // They would share a folder on some file systems.
      if (projects.keys().some((name) => name.toLowerCase() === project.toLowerCase())) {
        throw new Fault('project-taken', `A project differs from "${project}" only in case`, {
          hint: 'Use another name.',
        })
      }
      await self.persist('projectAdded', project)
    },
    async addPipeline(self, { project, name }: { project: string; name: string }) {
      const names = pipelinesOf(self.state.projects, project)
      if (names.includes(name)) return
      if (names.length >= projectPipelinesMax) {
        throw new Fault('project-full', `"${project}" has ${projectPipelinesMax} pipelines`, {
          hint: 'Create another project.',
        })
      }
      await self.persist('pipelineAdded', { project, name })
    },
    projects: (self) => [...self.state.projects.keys()].toSorted(),
    pipelines: (self, project: string) => pipelinesOf(self.state.projects, project).toSorted(),
  },
})

function pipelinesOf(projects: ReadonlyMap<string, string[]>, project: string): string[] {
  const names = projects.get(project)
  if (names !== undefined) return names
  throw new Fault('project-unknown', `There is no project "${project}"`, {
    hint: 'Add it with "pipeline project create".',
  })
}
