// Exchanges public identities under the one-time secret of an invitation, directly or through a relay.
// Each side signs its introduction, so knowing a code is not enough to speak for another device's ID.
import { randomBytes } from 'node:crypto'
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { deriveKey, encrypt, isSignedBy, toBytes, toText, tryDecrypt } from '../keys/crypto.ts'
import { parseIntroduction, parseSigned } from './protocol.ts'
import type { Peer, Roster } from '../keys/roster.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Code } from './codes.ts'
import type { Introduction, PairFrame } from './protocol.ts'

/** How long a pairing code of a graph is valid. */
const graphInvitationMsMax = 600_000
const invitationsKept = 32

interface Invitation {
  readonly kind: Code['kind']
  readonly secret: string
  readonly expiresAtMs: number
  usedBy?: string
}

interface Attempt extends PromiseWithResolvers<Peer> {
  readonly code: Code
}

const keyOf = (secret: string, direction: 'request' | 'response'): Buffer =>
  deriveKey(toBytes(secret), direction)

export class Pairing {
  readonly #log: FeedLog
  readonly #roster: Roster
  readonly #attempts = new Set<Attempt>()

  constructor(log: FeedLog, roster: Roster) {
    this.#log = log
    this.#roster = roster
  }

  /** The codes that this device is trying to use. */
  get codes(): Code[] {
    return [...this.#attempts].map(({ code }) => code)
  }

  get isInviting(): boolean {
    return this.#invitations.some(({ expiresAtMs }) => expiresAtMs > Date.now())
  }

  invite(kind: Code['kind']): Invitation {
    const invitation = {
      kind,
      secret: toText(randomBytes(16)),
      expiresAtMs: Date.now() + graphInvitationMsMax,
    }
    this.#log.write('invitations', [...this.#invitations, invitation].slice(-invitationsKept))
    return invitation
  }

  /** Resolves when the response to one of the `request` frames arrives. */
  async attempt(code: Code, signal: AbortSignal): Promise<Peer> {
    const problem = this.#problemWith(code.id)
    if (problem !== undefined) throw denied(problem)
    const attempt = { code, ...Promise.withResolvers<Peer>() }
    this.#attempts.add(attempt)
    signal.addEventListener('abort', () =>
      attempt.reject(
        new Fault('pairing-unavailable', `Cannot reach the other device at ${code.addresses.join(', ')}`, {
          hint: 'Keep "troupe serve --app graph" running there. Between machines, set graph.listen to 0.0.0.0:7410 or add a relay.',
        }),
      ),
    )
    return attempt.promise.finally(() => this.#attempts.delete(attempt))
  }

  request({ id, secret, kind }: Code): PairFrame {
    return {
      kind: 'pair',
      to: id,
      box: encrypt(keyOf(secret, 'request'), pack(this.#introduce(kind, secret))),
    }
  }

  /** Handles a response, or returns the response to a request. */
  receive({ box }: PairFrame): PairFrame | undefined {
    for (const attempt of this.#attempts) {
      const response = tryDecrypt(keyOf(attempt.code.secret, 'response'), box)
      if (response !== undefined) this.#complete(attempt, unpack(response))
    }
    const invitations = this.#invitations
    for (const invitation of invitations) {
      const request = tryDecrypt(keyOf(invitation.secret, 'request'), box)
      if (request === undefined) continue
      const introduction = verify(unpack(request), invitation.secret)
      const { peer } = introduction
      const own = this.#introduce(invitation.kind, invitation.secret)
      const problem = this.#problemWith(peer.id, invitation)
      if (problem === undefined && invitation.usedBy === undefined) {
        invitation.usedBy = peer.id
        this.#log.atomically(() => {
          this.#log.write('invitations', invitations)
          // A new device that invites an existing graph joins that graph.
          this.#add(invitation.kind, introduction, introduction.hasMembers)
        })
      }
      return {
        kind: 'pair',
        to: peer.id,
        box: encrypt(keyOf(invitation.secret, 'response'), pack(problem ?? own)),
      }
    }
    return undefined
  }

  get #invitations(): Invitation[] {
    return this.#log.read('invitations') ?? []
  }

  #complete(attempt: Attempt, response: unknown): void {
    this.#attempts.delete(attempt)
    if (typeof response === 'string') return attempt.reject(denied(response))
    try {
      const introduction = verify(response, attempt.code.secret)
      const { peer } = introduction
      if (peer.id !== attempt.code.id) throw denied('another device responded')
      this.#add(attempt.code.kind, introduction, true)
      attempt.resolve(peer)
    } catch (error) {
      attempt.reject(error)
    }
  }

  #problemWith(id: string, invitation?: Invitation): string | undefined {
    if (id === this.#log.keys.id) return 'the code comes from this device, or from a copy of its data folder'
    if (id in this.#roster.state.cutoffs) return 'the device was removed and needs an empty data folder'
    if ((invitation?.usedBy ?? id) !== id) return 'the code has been used'
    return (invitation?.expiresAtMs ?? Infinity) < Date.now() ? 'the code has expired' : undefined
  }

  #introduce(kind: Code['kind'], secret: string): { body: Uint8Array; signature: Uint8Array } {
    const { self, state } = this.#roster
    const seniority =
      kind === 'device'
        ? [...Object.keys(state.devices).filter((id) => !state.seniority.includes(id)), ...state.seniority]
        : []
    const introduction: Introduction = {
      peer: self,
      seniority,
      hasMembers: kind === 'device' && this.#hasMembers,
    }
    const body = Buffer.from(pack(introduction))
    return { body, signature: this.#log.keys.sign(signedBytes(secret, body)) }
  }

  get #hasMembers(): boolean {
    const { members, state } = this.#roster
    return members.some(({ id }) => !state.siblings.includes(id))
  }

  /** A device that has members keeps its seniority, whatever the other side claims. */
  #add(kind: Code['kind'], { peer, seniority }: Introduction, isSenior: boolean): void {
    if (kind === 'device') this.#roster.putDevice(peer, isSenior && !this.#hasMembers ? seniority : [])
    else this.#roster.putContact(peer)
  }
}

function signedBytes(secret: string, body: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from(JSON.stringify(['troupe-graph-pairing-1', secret])), body])
}

function verify(message: unknown, secret: string): Introduction {
  const { body, signature } = parseSigned(message)
  const introduction = parseIntroduction(unpack(body))
  if (isSignedBy(introduction.peer.id, signedBytes(secret, body), signature)) return introduction
  throw denied('the other side does not have the key of the device that it names')
}

function denied(problem: string): Fault {
  return new Fault('pairing-denied', `Cannot pair: ${problem}`, {
    hint: 'Run "graph invite" on one device, and enter the new code on the other.',
  })
}
