// An avatar's memory, and a reference of the script API.
import { Card, Facts, JsonView, Loaded, t, useCommand } from 'troupe/inspector'
import { scriptApi } from '../avatar/script-api.ts'
import type { ReactNode } from 'react'

export function Memory({ name }: { name: string }): ReactNode {
  const avatar = useCommand<{ memory: unknown; inventory: string[] }>(
    'avatar show',
    { name },
    { refreshMs: 2_000 },
  )
  return (
    <Card title={t('Memory and inventory')}>
      <Loaded query={avatar}>{({ memory, inventory }) => <JsonView value={{ memory, inventory }} />}</Loaded>
    </Card>
  )
}

export function Reference(): ReactNode {
  return (
    <Card title={t('What your code can use')}>
      <Facts
        items={Object.fromEntries(
          scriptApi.map(({ name, parameters, summary }) => [name + parameters, t(summary)]),
        )}
      />
    </Card>
  )
}
