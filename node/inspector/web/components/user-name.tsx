// Shows the name of the user who has an id.
import { useEffect, useState } from 'react'
import { call } from '../data/connection.ts'
import { useSession } from '../data/session.ts'
import type { ReactNode } from 'react'

interface Account {
  readonly id: string
  readonly name: string
  readonly profile?: { readonly name?: string; readonly userName?: string }
}

/** One table can show the same caller hundreds of times. */
const names = new Map<string, Promise<string | undefined>>()

/** People choose their name at their provider, so the start of the id stays visible. Only administrators may list accounts. */
export function UserName({ id: caller }: { id: string }): ReactNode {
  const hasName = useSession().can('admin') && /^(oidc:|u-)/.test(caller)
  const [found, setFound] = useState<{ caller: string; name: string | undefined }>()
  useEffect(() => {
    if (hasName) void nameOf(caller).then((name) => setFound({ caller, name }))
  }, [caller, hasName])
  return found?.caller === caller && found.name ? `${found.name} (${caller.slice(0, 13)})` : caller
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
