// A caller, linked to their log entries.
import { useEffect, useState } from 'react'
import { call, Link, useSession } from '../index.ts'
import type { ReactNode } from 'react'

interface Account {
  readonly id: string
  readonly name: string
  readonly profile?: { readonly name?: string; readonly userName?: string }
}

/** One table can show the same caller hundreds of times. */
const names = new Map<string, Promise<string | undefined>>()

/** People choose their name at their provider, so the start of the id stays visible. Only administrators may list accounts. */
export function CallerLink({ caller }: { caller: string }): ReactNode {
  const hasName = useSession().can('admin') && /^(oidc:|u-)/.test(caller)
  const [found, setFound] = useState<{ caller: string; name: string | undefined }>()
  useEffect(() => {
    if (hasName) void nameOf(caller).then((name) => setFound({ caller, name }))
  }, [caller, hasName])
  return (
    <Link page="logs" params={{ caller }}>
      {found?.caller === caller && found.name ? `${found.name} (${caller.slice(0, 13)})` : caller}
    </Link>
  )
}

function nameOf(id: string): Promise<string | undefined> {
  const name =
    names.get(id) ??
    call<Account[]>('user list', { search: id }).then(
      (accounts) => {
        const { profile, name: loginName } = accounts.find((account) => account.id === id) ?? {}
        return profile?.name ?? profile?.userName ?? (loginName === id ? undefined : loginName)
      },
      () => undefined,
    )
  names.set(id, name)
  return name
}
