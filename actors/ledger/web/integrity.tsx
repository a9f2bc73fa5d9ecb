// Shows the latest checkpoint as verified in the browser, and what the witnesses report.
import { useState } from 'react'
import {
  Button,
  Card,
  ErrorNotice,
  Facts,
  Loaded,
  Loading,
  Notice,
  Row,
  call,
  download,
  useCommand,
} from 'troupe/inspector'
import { useAsync } from './use-async.ts'
import { forgetCheckpoint, knownCheckpoint, verifyAgainst } from './verification.ts'
import type { ReactNode } from 'react'
import type { LedgerStatus } from '../commands.ts'
import type { Checkpoint } from '../verify/formats.ts'
import type { Verified } from '../verify/verifier.ts'

async function verifyLatest() {
  return verifyAgainst(knownCheckpoint(), await call<Checkpoint>('ledger checkpoint'))
}

export function Integrity(): ReactNode {
  const status = useCommand<LedgerStatus>('ledger status', {}, { refreshMs: 10_000 })
  return <Loaded query={status}>{(loaded) => <VerifiedStatus status={loaded} />}</Loaded>
}

function VerifiedStatus({ status }: { status: LedgerStatus }): ReactNode {
  const [resets, setResets] = useState(0)
  const { data: verdict, error } = useAsync(`${status.root} ${resets}`, verifyLatest)
  if (verdict === undefined) return error === undefined ? <Loading /> : <ErrorNotice error={error} />

  const reports = status.problems.map((problem) => (
    <Notice key={problem} tone="bad">
      {problem}
    </Notice>
  ))
  if ('problem' in verdict) {
    const forget = () => {
      forgetCheckpoint()
      setResets(resets + 1)
    }
    return (
      <Card title="Integrity">
        {reports}
        <Notice tone="bad">
          This browser cannot verify the ledger: {verdict.problem}. This is expected only after a restore, or
          if a new cluster now uses this address.
        </Notice>
        <Row>
          <Button onClick={() => save(knownCheckpoint())}>Save the known checkpoint</Button>
          <Button danger onClick={forget}>
            Trust the present ledger
          </Button>
        </Row>
      </Card>
    )
  }
  const { verified, checkpoint, knownSize } = verdict
  return (
    <Card title="Integrity" actions={<Button onClick={() => save(checkpoint)}>Save checkpoint</Button>}>
      {reports}
      <Notice tone={verified.witnesses.length > 0 ? 'good' : 'warn'}>
        Signatures verified in this browser.{' '}
        {knownSize === undefined
          ? 'Later visits are checked against this checkpoint.'
          : 'Nothing was changed or removed since the last check.'}
      </Notice>
      <CheckpointFacts verified={verified} />
    </Card>
  )
}

export function CheckpointFacts({
  verified: { size, root, key, witnesses },
}: {
  verified: Verified
}): ReactNode {
  return (
    <Facts
      items={{
        'Signed entries': size.toLocaleString(),
        Witnesses: witnesses.map(({ name }) => name).join(', ') || 'none',
        'Root hash': <span className="mono">{root}</span>,
        'Log key': <span className="mono">{key}</span>,
      }}
    />
  )
}

function save(checkpoint: Checkpoint | undefined): void {
  download('checkpoint.json', JSON.stringify(checkpoint))
}
