// A caller, linked to their log entries.
import { Link, UserName } from '../index.ts'
import type { ReactNode } from 'react'

export function CallerLink({ caller }: { caller: string }): ReactNode {
  return (
    <Link page="logs" params={{ caller }}>
      <UserName id={caller} />
    </Link>
  )
}
