// Who may use a file or a vector store that was made in a provider's account, outside the gateway.
import { hash } from 'node:crypto'
import { defineEntity } from 'troupe'
import type { Node, RefOf } from 'troupe'

/** Other tenants that are listed for one object. */
const otherUsersMax = 20

export interface AccountObject {
  /** Its kind and its id, as in `file file-abc`. Empty until it is used or assigned. */
  name: string
  owner: string
  isShared: boolean
  /** The other tenants that have used it while the gateway only recorded. */
  others: string[]
}

interface Use {
  readonly name: string
  readonly tenant: string
  readonly isEnforced: boolean
}

export const accountObject = defineEntity('gateway-object', {
  state: (): AccountObject => ({ name: '', owner: '', isShared: false, others: [] }),
  index: ({ name, owner, isShared, others }) => ({ name, owner, isShared, others: others.join(', ') }),
  internal: true,
  on: {
    /** The first tenant becomes the owner. `foreign` is the first use by another tenant while that is still allowed. */
    use({ state }, { name, tenant, isEnforced }: Use): 'allowed' | 'foreign' | 'refused' {
      if (state.name === '') Object.assign(state, { name, owner: tenant })
      if (state.owner === tenant || state.isShared) return 'allowed'
      if (isEnforced) return 'refused'
      if (state.others.includes(tenant) || state.others.length === otherUsersMax) return 'allowed'
      state.others.push(tenant)
      return 'foreign'
    },
    /** Without an owner, every tenant may use it. */
    assign({ state }, { name, owner }: { name: string; owner: string | undefined }): void {
      Object.assign(state, { name, owner: owner ?? '', isShared: owner === undefined, others: [] })
    },
  },
})

export function accountObjectOf(node: Pick<Node, 'entity'>, name: string): RefOf<typeof accountObject> {
  return node.entity(accountObject, hash('sha256', name))
}
