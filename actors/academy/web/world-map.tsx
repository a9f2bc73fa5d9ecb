// The live map of locations, nodes and avatars, and the form for reports.
import {
  Badge,
  Card,
  Field,
  Form,
  Graph,
  Grid,
  Loaded,
  TableCard,
  call,
  t,
  useCommand,
  useSession,
} from 'troupe/inspector'
import { compassCells } from './compass.ts'
import { withTranslation } from './world-text.ts'
import type { ReactNode } from 'react'
import type { WorldMap } from '../world/views.ts'

const namesShown = 2

export function WorldMapView(): ReactNode {
  const map = useCommand<WorldMap>('academy map', {}, { refreshMs: 1_000 })
  return (
    <>
      <Loaded query={map}>{(data) => <Maps {...data} />}</Loaded>
      <Card title={t('Report a problem to the administrators')}>
        <Form
          inline
          reset
          submit={t('Report')}
          success={t('Reported')}
          onSubmit={(values) => call('academy report', values)}
        >
          <Field label={t('Avatar, user or entity')} name="subject" required />
          <Field label={t('Reason')} name="reason" size={50} required />
        </Form>
      </Card>
    </>
  )
}

function names(avatars: WorldMap['avatars']): string {
  const shown = avatars
    .slice(0, namesShown)
    .map(({ name }) => name)
    .join(', ')
  return avatars.length > namesShown ? `${shown} +${avatars.length - namesShown}` : shown || t('no avatars')
}

function Maps({ nodes, locations, avatars }: WorldMap): ReactNode {
  const { caller } = useSession()
  const box = (id: string, label: string, present: WorldMap['avatars']) => ({
    id,
    label,
    detail: names(present),
    tone: present.some(({ owner }) => owner === caller.id) ? ('good' as const) : ('neutral' as const),
  })
  const cells = compassCells(locations)
  const places = locations.map(({ id, name, node }) => ({
    ...box(
      id,
      node === null
        ? t(name)
        : `${t(name)} (${node.startsWith('#') ? t('node {name}', { name: node.slice(1) }) : node})`,
      avatars.filter(({ location }) => location === id),
    ),
    cell: cells.get(id),
  }))
  const paths = locations.flatMap(({ id, exits }) => [...new Set(exits)].map((to) => ({ from: id, to })))
  const hosts = nodes.map(({ id, name, kind, isOnline }) =>
    isOnline
      ? box(
          id,
          `${name} (${t(kind)})`,
          avatars.filter(({ node }) => node === name),
        )
      : { id, label: `${name} (${kind})`, detail: t('offline'), tone: 'bad' as const },
  )
  return (
    <>
      <Grid min={460}>
        <Card title={t('Locations, with north at the top')} flush>
          <Graph label={t('Locations and their exits')} layout="circle" nodes={places} edges={paths} />
        </Card>
        <Card title={t('Nodes')} flush>
          <Graph label={t('Nodes and their avatars')} layout="circle" nodes={hosts} edges={[]} />
        </Card>
      </Grid>
      <TableCard
        title={t('Avatars')}
        rows={avatars}
        rowKey={(row) => row.name}
        empty={t('No avatars yet')}
        columns={[
          { title: t('Name'), cell: (row) => row.name },
          { title: t('Owner'), cell: (row) => row.owner },
          { title: t('Location'), cell: (row) => withTranslation(row.location, t) },
          { title: t('Node'), cell: (row) => row.node },
          {
            title: t('Status'),
            cell: ({ status }) => <Badge tone={status === 'running' ? 'good' : 'warn'}>{t(status)}</Badge>,
          },
        ]}
      />
    </>
  )
}
