// The supervision tree of the whole cluster, with its filters.
import { ActorTree } from './actor-tree.tsx'
import { Field, Page, useUrlState } from '../../index.ts'
import { useFeed } from '../../data/queries.ts'
import type { ClusterView } from '../../../cluster-monitor.ts'
import type { ReactNode } from 'react'

const all = { value: '', label: 'All' }
const orders = [
  { value: '', label: 'Supervision tree' },
  { value: 'waiting', label: 'Longest mailbox' },
  { value: 'restarts', label: 'Most restarts' },
  { value: 'cpuMs', label: 'Most CPU time' },
  { value: 'handled', label: 'Most messages' },
]

export default function Actors(): ReactNode {
  const [search, setSearch] = useUrlState('search')
  const [node, setNode] = useUrlState('node')
  const [status, setStatus] = useUrlState('status')
  const [sort, setSort] = useUrlState('sort')
  const [internals, setInternals] = useUrlState('internals')
  // A search, a status or an order must also find a built-in actor that is in trouble.
  const isFlat = Boolean(search || status || sort)
  const members = useFeed<ClusterView>('inspector cluster').data?.nodes.map(({ name }) => name) ?? []
  const filters = Object.fromEntries(
    Object.entries({ search, node, status, sort }).filter(([, value]) => value !== ''),
  )
  return (
    <Page title="Actors">
      <div className="toolbar">
        <Field
          label="Search"
          type="search"
          placeholder="Path or definition"
          value={search}
          onChange={setSearch}
        />
        <Field
          label="Node"
          options={[all, ...new Set([...members, node].filter(Boolean))]}
          value={node}
          onChange={setNode}
        />
        <Field
          label="Status"
          options={[all, 'running', 'busy', 'failed', 'suspended', 'starting', 'stopping']}
          value={status}
          onChange={setStatus}
        />
        <Field label="Order" options={orders} value={sort} onChange={setSort} />
        <Field
          label="Show built-in apps"
          type="checkbox"
          checked={isFlat || internals !== ''}
          disabled={isFlat}
          onChange={(value) => setInternals(value === 'true' ? 'shown' : '')}
        />
      </div>
      <ActorTree filters={{ ...filters, noInternals: !isFlat && internals === '' }} isFlat={isFlat} />
    </Page>
  )
}
