// The page for players and developers.
import './academy.css'
import { Page, Tabs, t, useCommand, useSession } from 'troupe/inspector'
import { Build } from './build.tsx'
import { useInvitation } from './classes/join-class.tsx'
import { Learn } from './learn.tsx'
import { Nodes } from './nodes.tsx'
import { Play } from './play.tsx'
import { Scores } from './scores.tsx'
import { Usage } from './usage.tsx'
import { WorldMapView } from './world-map.tsx'
import type { ReactNode } from 'react'
import type { Statement } from '../commands/account-commands.ts'

export default function Academy(): ReactNode {
  const { can } = useSession()
  useInvitation()
  const account = useCommand<Statement>('academy account', can('developer') ? null : {}, { refreshMs: 5_000 })
  const mayBuild = can('developer') || account.data?.mayBuild === true
  const tabs = [
    { id: 'learn', title: t('Learn'), content: <Learn mayBuild={mayBuild} /> },
    { id: 'play', title: t('Play'), content: <Play /> },
    { id: 'map', title: t('Map'), content: <WorldMapView /> },
    { id: 'scores', title: t('Scores'), content: <Scores /> },
    ...(mayBuild ? [{ id: 'build', title: t('Build'), content: <Build /> }] : []),
    { id: 'nodes', title: t('Nodes'), content: <Nodes /> },
    { id: 'usage', title: t('Usage'), content: <Usage /> },
  ]
  return (
    <Page
      title={t('Academy')}
      description={t('Explore the world, program your avatar and send it to other nodes.')}
    >
      <div className="academy">
        <Tabs tabs={tabs} />
      </div>
    </Page>
  )
}
