// Browses ledger entries and verifies the inclusion of one.
import {
  Badge,
  Button,
  Code,
  Dialog,
  ErrorNotice,
  Field,
  Form,
  Link,
  Loading,
  Notice,
  Row,
  Stack,
  TableCard,
  call,
  download,
  formatTime,
  navigate,
  useCommand,
  useUrlState,
  UserName,
} from 'troupe/inspector'
import { verifyInclusion } from '../verify/verifier.ts'
import { useAsync } from './use-async.ts'
import { knownCheckpoint, verifyAgainst } from './verification.ts'
import type { ReactNode } from 'react'
import type { Column } from 'troupe/inspector'
import type { Entry, InclusionProof } from '../verify/formats.ts'

const pageSize = 25

export function Entries(): ReactNode {
  const [kind] = useUrlState('kind')
  const [actor] = useUrlState('actor')
  const [subject] = useUrlState('subject')
  const [before, setBefore] = useUrlState('before')
  const [selected, select] = useUrlState('entry')
  const filter = {
    ...(kind && { kind }),
    ...(actor && { actor }),
    ...(subject && { subject }),
    ...(before && { before: Number(before) }),
  }
  // A filter may scan the whole ledger, so only the newest page is polled.
  const polling = Object.keys(filter).length === 0 ? { refreshMs: 2_000 } : {}
  const entries = useCommand<Entry[]>('ledger list', { ...filter, limit: pageSize }, polling)
  const oldest = entries.data?.[pageSize - 1]?.index ?? 0
  const columns: Column<Entry>[] = [
    {
      title: 'Entry',
      cell: ({ index }) => (
        <Link page="ledger" params={{ kind, actor, subject, before, entry: String(index) }}>
          #{index}
        </Link>
      ),
    },
    { title: 'Time', cell: (entry) => formatTime(entry.at) },
    { title: 'Kind', cell: (entry) => entry.kind },
    { title: 'By', cell: (entry) => <UserName id={entry.actor} /> },
    { title: 'Subject', cell: (entry) => entry.subject },
    {
      title: 'Outcome',
      cell: ({ outcome }) => <Badge tone={outcome === 'ok' ? 'good' : 'warn'}>{outcome}</Badge>,
    },
    { title: 'Node', cell: (entry) => entry.node },
  ]
  return (
    <Stack>
      <Form
        key={`${kind} ${actor} ${subject}`}
        inline
        submit="Filter"
        onSubmit={(values) => navigate('ledger', values)}
      >
        <Field label="Kind starts with" name="kind" defaultValue={kind} />
        <Field label="By" name="actor" defaultValue={actor} />
        <Field label="Subject" name="subject" defaultValue={subject} />
      </Form>
      <TableCard
        label="Entries"
        rows={entries}
        rowKey={({ index }) => String(index)}
        columns={columns}
        empty="No entries"
      />
      <Row>
        <Button disabled={before === ''} onClick={() => setBefore('')}>
          Newest
        </Button>
        <Button disabled={oldest === 0} onClick={() => setBefore(String(oldest))}>
          Older
        </Button>
      </Row>
      {selected !== '' && (
        <Dialog title={`Entry ${selected}`} onClose={() => select('')}>
          <ProvenEntry key={selected} index={selected} />
        </Dialog>
      )}
    </Stack>
  )
}

async function loadProof(text: string): Promise<InclusionProof> {
  const index = Number(text)
  const known = knownCheckpoint()
  const proof = await call<InclusionProof>('ledger prove', { index })
  const verdict = await verifyAgainst(known, proof.checkpoint)
  if ('problem' in verdict) throw new Error(`This browser cannot verify the ledger: ${verdict.problem}`)
  verifyInclusion({ ...proof, index })
  return proof
}

function ProvenEntry({ index }: { index: string }): ReactNode {
  const { data: proof, error } = useAsync(index, loadProof)
  if (proof === undefined) return error === undefined ? <Loading /> : <ErrorNotice error={error} />
  return (
    <Stack>
      <Notice tone="good">Inclusion verified in this browser.</Notice>
      <Code>{JSON.stringify(JSON.parse(proof.leaf), undefined, 2)}</Code>
      <Row>
        <Button onClick={() => download(`entry-${index}.json`, JSON.stringify(proof))}>Save proof</Button>
      </Row>
    </Stack>
  )
}
