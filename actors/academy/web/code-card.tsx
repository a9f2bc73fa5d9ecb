// Edits, tests and deploys an avatar's code.
import { useState } from 'react'
import {
  Button,
  Card,
  Code,
  ErrorNotice,
  Loading,
  Notice,
  Row,
  call,
  t,
  toast,
  useCommand,
} from 'troupe/inspector'
import { CodeEditor, plainError } from './code-editor.tsx'
import { useDraft } from './draft.ts'
import { TestEvent, trialLines } from './test-event.tsx'
import type { ReactNode } from 'react'
import type { Code as Program } from '../avatar/protocol.ts'
import type { Trial } from '../course/trial.ts'
import type { AvatarSummary } from '../world/views.ts'

const template = `// This function runs each time you press Deploy.
function onStart() {
  console.log('I am in', look().location)
}
`

export function CodeCard({ avatar: { name, version } }: { avatar: AvatarSummary }): ReactNode {
  const [result, setResult] = useState<Trial>()
  const saved = useCommand<{ code: string | null }>('avatar draft', { name })
  const draft = useDraft({ load: 'avatar draft', save: 'avatar save' }, { name }, saved.data?.code ?? null)
  const deployed = useCommand<Program>('avatar code', version === 0 ? null : { name, at: version })
  const source =
    deployed.data?.language === 'wasm' ? '// This version is a WebAssembly module.\n' : deployed.data?.source
  const code = draft.code ?? saved.data?.code ?? source ?? (version === 0 ? template : '')

  const deploy = async () => {
    setResult(undefined)
    try {
      toast(
        t('Deployed version {version}.', await call<{ version: number }>('avatar deploy', { name, code })),
      )
    } catch (fault) {
      setResult({ output: [], memory: {}, error: (fault as Error).message })
    }
  }
  const rollBack = async () => {
    await call('avatar rollback', { name })
    draft.edit((await call<Program>('avatar code', { name })).source)
  }
  const actions = (
    <Row>
      <small className="muted">{draft.status}</small>
      <Button
        disabled={version < 2}
        confirm={t('Run the previous version, and discard the text in the editor?')}
        onClick={rollBack}
      >
        {t('Roll back')}
      </Button>
      <Button
        disabled={code === ''}
        onClick={async () => setResult(await call<Trial>('avatar try', { code }))}
      >
        {t('Run')}
      </Button>
      <Button primary disabled={code === ''} onClick={deploy}>
        {t('Deploy')}
      </Button>
    </Row>
  )
  const lines = result === undefined ? [] : trialLines(result)
  return (
    <Card title={version === 0 ? t('Code') : t('Code, version {version}', { version })} actions={actions}>
      {saved.isLoading ? (
        <Loading />
      ) : (
        <CodeEditor
          label={t('Avatar code')}
          value={code}
          onChange={draft.edit}
          error={result?.error}
          height={300}
        />
      )}
      {result?.error !== undefined && <Notice tone="warn">{plainError(result.error)}</Notice>}
      {lines.length > 0 && <Code>{lines.join('\n')}</Code>}
      <ErrorNotice error={saved.error ?? deployed.error} />
      <TestEvent code={code} onResult={setResult} />
    </Card>
  )
}
