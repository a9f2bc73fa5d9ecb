// Enrols, checks and removes the TOTP second factor of local accounts.
import { Fault } from 'troupe'
import { findUser, tokensOf } from './accounts.ts'
import { loginNameOf, quote, userKey } from './records.ts'
import { revocations } from './tokens.ts'
import { newRecoveryCodes, newTotp, spendCode } from './totp.ts'
import type { Caller } from 'troupe'
import type { Change, TotpRecord, UserRecord } from './records.ts'
import type { Replica } from './store/replica.ts'

export function hasSecondFactor({ totp }: UserRecord): boolean {
  return totp?.step !== undefined
}

export class SecondFactors {
  readonly #replica: Replica

  constructor(replica: Replica) {
    this.#replica = replica
  }

  /** Logins need no code until `confirm`. */
  async enroll(name: string): Promise<{ secret: string; url: string }> {
    const { record, secret, url } = newTotp(loginNameOf(findUser(await this.#replica.latest(), name)))
    await this.#replica.update((records) => {
      const user = findUser(records, name)
      if (!hasSecondFactor(user)) return [withTotp(user, record)]
      throw new Fault('totp-exists', `${quote(name)} already has a second factor`, {
        hint: 'Run "totp disable" first.',
      })
    })
    return { secret, url }
  }

  /** Returns the recovery codes, and ends the user's other logins. */
  async confirm({ id: name, attributes }: Caller, code: string): Promise<string[]> {
    const { codes, recoveryHashes } = newRecoveryCodes()
    await this.#replica.update((records) => {
      const user = findUser(records, name)
      if (user.totp === undefined || hasSecondFactor(user))
        throw new Fault('totp-conflict', `${quote(name)} has no enrolment to confirm`, {
          hint: 'Run "totp enroll" first.',
        })
      return [
        withTotp(user, { ...spendCode(user.totp, code, this.#replica.clock.wall()), recoveryHashes }),
        ...revocations(
          records,
          tokensOf(records, user).filter(
            ({ kind, id }) => kind === 'login' && id !== attributes?.['tokenId'],
          ),
        ),
      ]
    })
    return codes
  }

  /** Uses the code up in the store, so that no other node accepts it again. Rejects with `auth-code-required` or `credentials-invalid`. */
  async check(account: UserRecord, code: string | undefined): Promise<void> {
    if (!hasSecondFactor(account)) return
    if (code === undefined || code === '') {
      throw new Fault('auth-code-required', 'This account also needs a one-time code', {
        hint: 'Give the code from your authenticator app, or a recovery code, as "code".',
      })
    }
    await this.#replica.update((records) => {
      const user = findUser(records, account.name)
      return user.totp === undefined
        ? []
        : [withTotp(user, spendCode(user.totp, code, this.#replica.clock.wall()))]
    })
  }

  remove(name: string): Promise<void> {
    return this.#replica.update((records) => {
      const user = findUser(records, name)
      return user.totp === undefined ? [] : [withTotp(user, undefined)]
    })
  }
}

function withTotp(user: UserRecord, totp: TotpRecord | undefined): Change {
  return ['users', userKey(user.name), { ...user, totp }]
}
