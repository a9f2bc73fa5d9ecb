// Says that nodes hold their stored work, and how much of it waits.
import { Notice } from '../index.ts'
import { heldCountsText } from '../../../features/held-counts-text.ts'
import { useFeed } from '../data/queries.ts'
import type { ClusterView } from '../../cluster-monitor.ts'
import type { ReactNode } from 'react'

export function HeldNotice(): ReactNode {
  const { nodes = [] } = useFeed<ClusterView>('inspector cluster').data ?? {}
  return nodes.map(
    ({ name, statistics }) =>
      statistics?.heldWork !== undefined && (
        <Notice key={name} tone="warn">
          <strong>{name} holds its stored work,</strong> and refuses the changes of users.{' '}
          {statistics.heldWork !== null && `${heldCountsText(statistics.heldWork)}.`}
        </Notice>
      ),
  )
}
