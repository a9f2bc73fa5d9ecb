// The selected project and the caller's roles in it.
import { useEffect, useState } from 'react'
import {
  Button,
  Dialog,
  Empty,
  Field,
  Form,
  Loaded,
  navigate,
  Page,
  useSession,
  useUrlState,
} from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import type { ReactNode } from 'react'

export interface ProjectProps {
  readonly project: string
  readonly can: (role: 'runner' | 'editor' | 'owner' | 'result-reader') => boolean
  /** Controls that switch or create a project. */
  readonly picker: ReactNode
}

/** The sidebar's links have no parameters, so the browser tab remembers the project. */
const storageKey = 'troupe-project'

export function WithProject({
  page,
  needs = 'viewer',
  view: View,
}: {
  page: string
  /** Only the projects in which the caller has this role are offered. */
  needs?: 'viewer' | 'result-reader'
  view: (props: ProjectProps) => ReactNode
}): ReactNode {
  const query = useCommand<{ name: string; roles: string[] }[]>('pipeline project list', {})
  const [chosen] = useUrlState('project')
  useEffect(() => {
    if (chosen !== '') sessionStorage.setItem(storageKey, chosen)
  }, [chosen])
  return (
    <Loaded query={query}>
      {(all) => {
        const projects = all.filter(({ roles }) => roles.includes(`pipeline-${needs}`))
        const project =
          chosen === ''
            ? (projects.find(({ name }) => name === sessionStorage.getItem(storageKey)) ??
              projects.find(({ name }) => name === 'default') ??
              projects[0])
            : projects.find(({ name }) => name === chosen)
        if (project === undefined) {
          return (
            <Page title="No project">
              <Empty title={`Ask an administrator for a role such as pipeline-${needs} in a project.`} />
            </Page>
          )
        }
        const picker = (
          <ProjectPicker page={page} project={project.name} names={projects.map(({ name }) => name)} />
        )
        return (
          <View
            key={project.name}
            project={project.name}
            can={(role) => project.roles.includes(`pipeline-${role}`)}
            picker={picker}
          />
        )
      }}
    </Loaded>
  )
}

function ProjectPicker({
  page,
  project,
  names,
}: {
  page: string
  project: string
  names: string[]
}): ReactNode {
  const [isOpen, setOpen] = useState(false)
  const session = useSession()
  async function create({ name }: { name: string }): Promise<void> {
    if (names.includes(name)) throw new Error(`There is already a project "${name}". Choose another name.`)
    await call('pipeline project create', { name })
    setOpen(false)
    navigate(page, { project: name })
  }
  return (
    <>
      <select
        className="button"
        aria-label="Project"
        value={project}
        onChange={({ target }) => navigate(page, { project: target.value })}
      >
        {names.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      {session.can('pipeline-owner') && <Button onClick={() => setOpen(true)}>New project</Button>}
      {isOpen && (
        <Dialog title="New project" onClose={() => setOpen(false)}>
          <Form submit="Create" onSubmit={create}>
            <Field label="Name" name="name" required />
          </Form>
        </Dialog>
      )}
    </>
  )
}
