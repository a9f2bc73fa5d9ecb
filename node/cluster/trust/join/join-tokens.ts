// Lets the apps of a running node issue join tokens and find out which peer used one.
import { writeToken } from './join-token.ts'
import { TokenStore } from './token-store.ts'
import { noAuthority, readAuthority, readRoots } from '../trust.ts'
import { rootEndMs } from '../authority.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { JoinKind, TokenRequest } from './token-store.ts'
import type { TrustFolder } from '../trust-folder.ts'

export interface IssuedJoinToken {
  readonly id: string
  /** The secret for `troupe cluster join`. */
  readonly token: string
  readonly expiresAtMs: number
}

export interface JoinTokensDeps {
  readonly clock: Clock
  readonly tokens: TokenStore
  addresses(): readonly string[]
  /** The signing root's fingerprint. Throws if this node cannot admit that kind of node. */
  fingerprint(kind: JoinKind): Promise<string>
  /** The trusted roots, the signing one first. */
  roots?(): Promise<readonly string[] | undefined>
}

export class JoinTokens {
  readonly #deps: JoinTokensDeps

  constructor(deps: JoinTokensDeps) {
    this.#deps = deps
  }

  /** Like `troupe cluster token`. @throws {Fault} `authority-missing` `life-invalid` `tokens-full` */
  async create({
    kind = 'trusted',
    lifeMs,
  }: Pick<TokenRequest, 'kind' | 'lifeMs'>): Promise<IssuedJoinToken> {
    const { clock, tokens, addresses, fingerprint } = this.#deps
    const request = { kind, lifeMs, addresses: addresses(), fingerprint: await fingerprint(kind) }
    const token = await tokens.make(request, clock.wall())
    return { id: token.id, token: writeToken(token), expiresAtMs: token.endsMs }
  }

  /** When the authority expires, and with it every node's certificate. */
  async authorityEndMs(): Promise<number | undefined> {
    const [root] = (await this.#deps.roots?.()) ?? []
    return root === undefined ? undefined : rootEndMs(root)
  }

  /** The peer that joined with a token of this node. It is known at least until the token expires. */
  usedBy(id: string): Promise<string | undefined> {
    return this.#deps.tokens.spentBy(id)
  }
}

export function folderJoinTokens(
  folder: TrustFolder,
  clock: Clock,
  addresses: () => readonly string[],
): JoinTokens {
  return new JoinTokens({
    clock,
    tokens: new TokenStore(folder),
    addresses,
    roots: () => readRoots(folder),
    async fingerprint() {
      const authority = await readAuthority(folder)
      if (authority === undefined) throw noAuthority(folder.path)
      return authority.fingerprint
    },
  })
}
