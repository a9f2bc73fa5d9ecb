// The delivery quests and the scoreboard.
import { Grid, Loaded, t, TableCard, useCommand } from 'troupe/inspector'
import { withTranslation } from './world-text.ts'
import type { ReactNode } from 'react'
import type { Scoreboard } from '../world/scores.ts'

export function Scores(): ReactNode {
  const board = useCommand<Scoreboard>('academy scores', {}, { refreshMs: 2_000 })
  return (
    <Loaded query={board}>
      {({ scores, quests }) => (
        <Grid min={420}>
          <TableCard
            title={t('Scoreboard')}
            rows={scores}
            rowKey={(row) => row.name}
            empty={t('No points yet')}
            columns={[
              { title: t('Name'), cell: (row) => row.name },
              { title: t('Points'), cell: (row) => row.points, numeric: true },
              { title: t('Lessons'), cell: (row) => row.lessons, numeric: true },
            ]}
          />
          <TableCard
            title={t('Deliveries that earn points and credits')}
            label={t('Quests')}
            rows={quests}
            rowKey={(row) => `${row.location} ${row.to} ${row.item}`}
            empty={t('No quests')}
            columns={[
              { title: t('Item'), cell: (row) => withTranslation(row.item, t) },
              { title: t('Found in'), cell: (row) => row.from && withTranslation(row.from, t) },
              {
                title: t('Give it to'),
                cell: (row) =>
                  t('{name} in {location}', { name: row.to, location: withTranslation(row.location, t) }),
              },
              { title: t('Points'), cell: (row) => row.reward, numeric: true },
            ]}
          />
        </Grid>
      )}
    </Loaded>
  )
}
