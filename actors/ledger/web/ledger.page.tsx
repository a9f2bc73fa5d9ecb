// The ledger's page: integrity, entries, export and verification of a file.
import { useState } from 'react'
import { Button, Card, Field, Form, Notice, Page, Tabs, client, download } from 'troupe/inspector'
import { readLines } from '../verify/lines.ts'
import { verifyCheckpoint, verifyFile } from '../verify/verifier.ts'
import { Entries } from './entries.tsx'
import { CheckpointFacts, Integrity } from './integrity.tsx'
import { knownCheckpoint } from './verification.ts'
import type { ReactNode } from 'react'
import type { Verified } from '../verify/verifier.ts'

async function saveExport(): Promise<void> {
  const parts = await Array.fromAsync(client().stream<string>('ledger export'), (lines) => `${lines}\n`)
  download('ledger.jsonl', new Blob(parts))
}

export default function LedgerPage(): ReactNode {
  return (
    <Page
      title="Ledger"
      description="A tamper-evident record of who did what."
      actions={<Button onClick={saveExport}>Export</Button>}
    >
      <Integrity />
      <Tabs
        tabs={[
          { id: 'entries', title: 'Entries', content: <Entries /> },
          { id: 'file', title: 'Verify a file', content: <VerifyFile /> },
        ]}
      />
    </Page>
  )
}

function VerifyFile(): ReactNode {
  const [result, setResult] = useState<{ verified: Verified; isOwn: boolean }>()
  const verify = async ({ file }: { file: File }) => {
    setResult(undefined)
    const verified = await verifyFile(readLines(chunksOf(file))).catch((cause: unknown) => {
      throw new Error(`Cannot verify ${file.name}: ${(cause as Error).message}`, { cause })
    })
    const known = knownCheckpoint()
    setResult({ verified, isOwn: known !== undefined && verifyCheckpoint(known).key === verified.key })
  }
  return (
    <Card>
      <Form submit="Verify" onSubmit={verify}>
        <Field label="Export or proof" name="file" type="file" hint="The file is not uploaded." required />
      </Form>
      {result && (
        <>
          <Notice tone={result.isOwn ? 'good' : 'warn'}>
            {result.isOwn
              ? 'The file is intact and signed by this ledger.'
              : 'The file is signed by an unknown key.'}
          </Notice>
          <CheckpointFacts verified={result.verified} />
        </>
      )}
    </Card>
  )
}

async function* chunksOf(file: File): AsyncGenerator<Uint8Array> {
  const chunkBytes = 256 * 1024
  for (let start = 0; start < file.size; start += chunkBytes) {
    yield new Uint8Array(await file.slice(start, start + chunkBytes).arrayBuffer())
  }
}
