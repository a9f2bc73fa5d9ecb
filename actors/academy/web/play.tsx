// Chooses an avatar, and shows its terminal beside its code.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Dialog,
  Field,
  Form,
  Grid,
  Loaded,
  Row,
  call,
  t,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { CodeCard } from './code-card.tsx'
import { Memory, Reference } from './reference.tsx'
import { WorldTerminal } from './world-terminal.tsx'
import { withTranslation } from './world-text.ts'
import type { ReactNode } from 'react'
import type { AvatarSummary } from '../world/views.ts'

export function Play(): ReactNode {
  const avatars = useCommand<AvatarSummary[]>('avatar list', {}, { refreshMs: 1_000 })
  return <Loaded query={avatars}>{(rows) => <Avatars avatars={rows} />}</Loaded>
}

function Avatars({ avatars }: { avatars: AvatarSummary[] }): ReactNode {
  const [wanted, select] = useUrlState('avatar')
  const [isCreating, setCreating] = useState(false)
  const avatar = avatars.find(({ name }) => name === wanted) ?? avatars[0]
  const create = async (values: Record<string, string>) => {
    select((await call<AvatarSummary>('avatar create', values)).name)
    setCreating(false)
  }
  const form = (
    <Form inline submit={t('Create avatar')} onSubmit={create}>
      <Field label={t('Avatar name')} name="name" required />
    </Form>
  )
  if (avatar === undefined) return <Card title={t('Create your first avatar')}>{form}</Card>
  const { name, status } = avatar
  return (
    <>
      <div className="toolbar">
        <Field label={t('Avatar')} options={avatars.map((one) => one.name)} value={name} onChange={select} />
        <Button onClick={() => setCreating(true)}>{t('New avatar')}</Button>
        <Button onClick={() => call(status === 'paused' ? 'avatar resume' : 'avatar pause', { name })}>
          {status === 'paused' ? t('Resume') : t('Pause')}
        </Button>
        <Button
          danger
          confirm={t('Delete {name} with its code and memory?', { name })}
          onClick={() => call('avatar delete', { name })}
        >
          {t('Delete')}
        </Button>
      </div>
      {isCreating && (
        <Dialog title={t('New avatar')} onClose={() => setCreating(false)}>
          {form}
        </Dialog>
      )}
      <Workspace key={name} avatar={avatar} />
    </>
  )
}

function Workspace({ avatar }: { avatar: AvatarSummary }): ReactNode {
  const badges = (
    <Row>
      <Badge tone="neutral">{withTranslation(avatar.location, t)}</Badge>
      <Badge tone={avatar.status === 'running' ? 'good' : 'warn'}>
        {avatar.node === null
          ? t(avatar.status)
          : t('{status} on {node}', { status: t(avatar.status), node: avatar.node })}
      </Badge>
    </Row>
  )
  return (
    <>
      <Grid min={460}>
        <Card title={t('World')} actions={badges}>
          <WorldTerminal name={avatar.name} />
        </Card>
        <CodeCard avatar={avatar} />
      </Grid>
      <Grid min={460}>
        <Memory name={avatar.name} />
        <Reference />
      </Grid>
    </>
  )
}
