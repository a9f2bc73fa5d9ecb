// Edits, checks and deploys an avatar's code. A draft survives a page reload.
import { useState } from 'react'
import { Button, Card, Editor, ErrorNotice, Row, Stack, call, toast, useCommand } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { CodeReport, Grade } from '../avatar/lessons.ts'
import type { Code } from '../avatar/protocol.ts'
import type { AvatarSummary } from '../world/views.ts'

const template = `// This function runs each time you press Deploy.
function onStart() {
  console.log('I am in', look().location)
}
`

interface Props {
  readonly avatar: AvatarSummary
  readonly onGraded: (grades: readonly Grade[]) => void
}

export function CodeCard({ avatar: { name, version }, onGraded }: Props): ReactNode {
  const draftKey = `academy draft ${name}`
  const [draft, setDraft] = useState(sessionStorage.getItem(draftKey))
  const [error, setError] = useState<unknown>()
  const deployed = useCommand<Code>('avatar code', version === 0 ? null : { name, at: version })
  const source =
    deployed.data?.language === 'wasm' ? '// This version is a WebAssembly module.\n' : deployed.data?.source
  const code = draft ?? source ?? (version === 0 ? template : '')

  const edit = (text: string) => {
    setDraft(text)
    sessionStorage.setItem(draftKey, text)
  }
  const submit = async (isDeployed: boolean) => {
    setError(undefined)
    try {
      const { grades } = await (isDeployed
        ? call<CodeReport>('avatar deploy', { name, code })
        : call<CodeReport>('avatar check', { code }))
      if (isDeployed) sessionStorage.removeItem(draftKey)
      onGraded(grades)
      toast(
        `This code passes ${grades.filter(({ isPassed }) => isPassed).length} of ${grades.length} lessons.`,
      )
    } catch (fault) {
      setError(fault)
    }
  }
  const rollBack = async () => {
    await call('avatar rollback', { name })
    sessionStorage.removeItem(draftKey)
    setDraft(null)
  }
  const actions = (
    <Row>
      <Button
        disabled={version < 2}
        confirm="Run the previous version, and discard the text in the editor?"
        onClick={rollBack}
      >
        Roll back
      </Button>
      <Button disabled={code === ''} onClick={() => submit(false)}>
        Check
      </Button>
      <Button primary disabled={code === ''} onClick={() => submit(true)}>
        Deploy
      </Button>
    </Row>
  )
  return (
    <Card title={version === 0 ? 'Code' : `Code, version ${version}`} actions={actions}>
      <Stack>
        <Editor label="Avatar code" value={code} onChange={edit} height={410} />
        <ErrorNotice error={error ?? deployed.error} />
      </Stack>
    </Card>
  )
}
