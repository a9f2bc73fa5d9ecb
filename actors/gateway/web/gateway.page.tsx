// The gateway's spend, latency, providers and cache.
import {
  Badge,
  Button,
  Loaded,
  Notice,
  Page,
  Stack,
  Stat,
  Stats,
  TableCard,
  Tabs,
  call,
  formatBytes,
  formatDuration,
  formatPercent,
  formatTime,
  useCommand,
} from 'troupe/inspector'
import { formatUsd } from './format.ts'
import { Keys } from './keys.tsx'
import { Models } from './models.tsx'
import { Playground } from './playground.tsx'
import { Usage } from './usage.tsx'
import type { RequestRecord } from '../statistics.ts'
import type { GatewayStatus } from '../status.ts'

export default function GatewayPage() {
  const query = useCommand<GatewayStatus>('gateway status', {}, { refreshMs: 2_000 })
  return (
    <Page
      title="LLM gateway"
      description="This node's traffic since it started, and the cluster's usage and keys."
      actions={
        <Button requires="operate" success="Cache cleared" onClick={() => call('gateway cache clear')}>
          Clear cache
        </Button>
      }
    >
      <Loaded query={query}>
        {(status) => (
          <Stack>
            {status.targets.length === 0 && (
              <Notice tone="info">No models are configured. Add a provider and a model under Models.</Notice>
            )}
            {status.settingsError && (
              <Notice tone="warn">This node keeps its previous routes. {status.settingsError}</Notice>
            )}
            <Tabs
              tabs={[
                { id: 'traffic', title: 'Traffic', content: <Traffic {...status} /> },
                { id: 'usage', title: 'Usage', content: <Usage /> },
                { id: 'models', title: 'Models', content: <Models targets={status.targets} /> },
                { id: 'keys', title: 'Keys', content: <Keys /> },
                {
                  id: 'playground',
                  title: 'Playground',
                  content: <Playground models={[...new Set(status.targets.map(({ alias }) => alias))]} />,
                },
              ]}
            />
          </Stack>
        )}
      </Loaded>
    </Page>
  )
}

function Traffic({ totals, p50Ms, p95Ms, cache, targets }: GatewayStatus) {
  const requests = useCommand<RequestRecord[]>('gateway requests', {}, { refreshMs: 2_000 })
  return (
    <Stack>
      <Stats>
        <Stat label="Requests" value={totals.requests} hint={`${totals.failures} failed or refused`} />
        <Stat
          label="Spend"
          value={formatUsd(totals.spentUsd)}
          hint={`${formatUsd(totals.savedUsd)} saved by the cache`}
        />
        <Stat label="Median latency" value={formatDuration(p50Ms)} hint={`p95 ${formatDuration(p95Ms)}`} />
        <Stat
          label="Cache hits"
          value={formatPercent((totals.exactHits + totals.semanticHits) / (totals.requests || 1))}
          hint={`${totals.exactHits} exact, ${totals.semanticHits} semantic`}
        />
        <Stat label="Cached responses" value={cache.entries} hint={formatBytes(cache.bytes)} />
      </Stats>
      {cache.embeddingFailures > 0 && (
        <Notice tone="warn">
          {cache.embeddingFailures} semantic lookups failed. Check gateway.cache.embedder.
        </Notice>
      )}
      <TableCard
        title="Providers"
        rows={targets}
        empty="No providers"
        columns={[
          { title: 'Alias', cell: (row) => row.alias },
          { title: 'Target', cell: (row) => `${row.provider} / ${row.model}` },
          {
            title: 'Circuit',
            cell: (row) => <Badge tone={row.circuit === 'closed' ? 'good' : 'bad'}>{row.circuit}</Badge>,
          },
          { title: 'Calls', cell: (row) => row.requests, numeric: true },
          { title: 'Failures', cell: (row) => row.failures, numeric: true },
          { title: 'First byte', cell: (row) => formatDuration(row.latencyMs), numeric: true },
          { title: 'Last error', cell: (row) => row.lastError },
        ]}
      />
      <TableCard
        title="Recent requests"
        rows={requests.data ?? []}
        empty="No requests yet"
        columns={[
          { title: 'Time', cell: (row) => formatTime(row.atMs) },
          { title: 'Key', cell: (row) => row.key },
          { title: 'Model', cell: (row) => row.model },
          {
            title: 'Served by',
            cell: (row) => (row.cache === 'miss' ? row.provider : `${row.cache} cache`),
          },
          {
            title: 'Outcome',
            cell: (row) => <Badge tone={row.outcome === 'ok' ? 'good' : 'warn'}>{row.outcome}</Badge>,
          },
          { title: 'Latency', cell: (row) => formatDuration(row.latencyMs), numeric: true },
          {
            title: 'Cost',
            cell: (row) => `${formatUsd(row.costUsd)}${row.isEstimate ? ' (estimated)' : ''}`,
            numeric: true,
          },
        ]}
      />
    </Stack>
  )
}
