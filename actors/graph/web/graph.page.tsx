// The knowledge graph's page: notes, the graph view, devices, chat and agents.
import { useEffect, useMemo, useState } from 'react'
import {
  Link,
  Loaded,
  Notice,
  Page,
  Stack,
  Tabs,
  formatNumber,
  useCommand,
  useSession,
  useStream,
  useUrlState,
} from 'troupe/inspector'
import { noPassphraseRisk } from '../keys/warnings.ts'
import { Agents } from './agents.tsx'
import { ChatView } from './chat.tsx'
import { DeletedNotes } from './deleted.tsx'
import { Devices } from './devices.tsx'
import { Drafts } from './draft.ts'
import { GraphView } from './graph-view.tsx'
import { RecoveryCode, Unlock } from './keys.tsx'
import { Note } from './note.tsx'
import { GraphVersion } from './parts.tsx'
import { QueryView } from './query.tsx'
import { Search } from './search.tsx'
import { FolderTree } from './tree.tsx'
import './graph.css'
import type { ReactNode } from 'react'
import type { GraphStatus } from '../api/device-commands.ts'
import type { Change } from '../model.ts'

export default function GraphPage(): ReactNode {
  const query = useCommand<GraphStatus>('graph status', {}, { refreshMs: 3_000 })
  const [recoveryCode, setRecoveryCode] = useState<string>()
  const { nodes, name, journalProblem, hasPassphrase, removal, folderProblem } = query.data ?? {}
  const isAdmin = useSession().can('admin')
  return (
    <Page
      title="Knowledge graph"
      description={
        nodes === undefined ? '' : `${formatNumber(nodes)} ${nodes === 1 ? 'node' : 'nodes'} on ${name}`
      }
    >
      {journalProblem !== undefined && (
        <p role="status">Changes stay on this node until the journal is available: {journalProblem}</p>
      )}
      {removal !== undefined && <Notice tone="bad">{removal}</Notice>}
      {folderProblem !== undefined && (
        <Notice tone="warn">Linked folder: {folderProblem}. Run: troupe graph folder status</Notice>
      )}
      {hasPassphrase === false && isAdmin && (
        <div className="note-advice">
          <Notice tone="warn">
            {noPassphraseRisk}{' '}
            <Link page="graph" params={{ tab: 'devices' }}>
              Set a passphrase
            </Link>
          </Notice>
        </div>
      )}
      <Loaded query={query}>
        {(status) =>
          status.isLocked ? (
            <Unlock onCode={setRecoveryCode} />
          ) : (
            <Explorer key={String(status.hasPassphrase)} status={status} onCode={setRecoveryCode} />
          )
        }
      </Loaded>
      {recoveryCode && <RecoveryCode code={recoveryCode} onClose={() => setRecoveryCode(undefined)} />}
    </Page>
  )
}

function Explorer({ status, onCode }: { status: GraphStatus; onCode: (code: string) => void }): ReactNode {
  const [note] = useUrlState('note')
  const { latest } = useStream<Change>('graph changes', {}, { keep: 1 })
  const user = useSession().caller.id
  const drafts = useMemo(() => new Drafts(status.name ?? '', user), [status.name, user])
  useEffect(() => drafts.recover(), [drafts])
  const tabs = [
    {
      id: 'notes',
      title: 'Notes',
      content: (
        <div className="note-workspace">
          <Stack>
            {note === '' ? <Search drafts={drafts} /> : <Note key={note} id={note} drafts={drafts} />}
          </Stack>
          <FolderTree current={note} />
        </div>
      ),
    },
    { id: 'view', title: 'Graph', content: <GraphView center={note || undefined} /> },
    { id: 'query', title: 'Query', content: <QueryView /> },
    { id: 'deleted', title: 'Deleted', content: <DeletedNotes /> },
  ]
  if (useSession().can('admin')) {
    tabs.push(
      { id: 'devices', title: 'Devices', content: <Devices status={status} onCode={onCode} /> },
      { id: 'chat', title: 'Chat', content: <ChatView /> },
      { id: 'agents', title: 'Agents', content: <Agents /> },
    )
  }
  return (
    <GraphVersion value={Math.max(latest?.version ?? 0, status.version ?? 0)}>
      <Tabs tabs={tabs} />
    </GraphVersion>
  )
}
