// Replaces the cluster key. Nodes first get a key text that has both keys, and the store then moves its records to the new
// key with one event. Every state in between works, and the next start of a node completes the change.
import { Fault } from 'troupe'
import { ClusterKey, keyChain, localKey, readKeyText, successorOf, writeKeyText } from './cluster-key.ts'
import { storePath } from './store/store.ts'
import type { AppContext } from 'troupe'
import type { KeyConfig } from './cluster-key.ts'
import type { Replica } from './store/replica.ts'
import type { store } from './store/store.ts'

const rekeyTimeoutMs = 300_000

export class KeyReplacement {
  readonly #app: AppContext<KeyConfig>
  readonly #replica: Replica

  constructor(app: AppContext<KeyConfig>, replica: Replica) {
    this.#app = app
    this.#replica = replica
    app.peers.provide('next key', (text: string) => this.#accept(text))
    app.peers.provide('refresh', async () => void (await replica.latest()))
  }

  /** Generates a key and switches to it. Rejects with `key-invalid` if the key is not kept in a file. */
  async replace(): Promise<{ key: string }> {
    const app = this.#app
    await this.#replica.latest()
    this.#accept(successorOf(readKeyText(app) ?? ''))
    await this.complete()
    return { key: this.#replica.key.id }
  }

  /** Switches to this node's newest key, if the store still uses one that it has replaced. Read the replica first. */
  async complete(): Promise<void> {
    const app = this.#app
    const { id } = localKey(app)
    if (id === this.#replica.key.id) return
    if (this.#isInFile)
      for (const name of app.peers.names) await app.peers.call(name, 'next key', readKeyText(app))
    await app
      .ref<typeof store>(storePath)
      .ask('rekey', id, { timeoutMs: rekeyTimeoutMs, retry: { signal: app.signal } })
    await this.#replica.latest()
    await Promise.allSettled(app.peers.names.map((name) => app.peers.call(name, 'refresh')))
    app.log.info(`Users and secrets now use the key ${id}. All logins and API tokens are revoked.`)
  }

  get #isInFile(): boolean {
    return (this.#app.config.key ?? this.#app.clusterKey) === undefined
  }

  /** `writeKeyText` keeps the replaced text in a file of its own, so that two changes at once lose no key. */
  #accept(text: string): void {
    const app = this.#app
    if (!this.#isInFile) {
      throw new Fault(
        'key-invalid',
        `Cannot replace the identity key: "${app.nodeName}" does not keep it in a file`,
        {
          hint: 'Stop all nodes. Then set identity.key to "NEW replaces OLD" or, on PostgreSQL, run "troupe store rotate-secret --identity-key".',
        },
      )
    }
    if (!keyChain(new ClusterKey(text)).some(({ id }) => id === this.#replica.key.id)) {
      throw new Fault('identity-conflict', 'Cannot replace the identity key: it has just been replaced', {
        hint: 'Retry.',
      })
    }
    if (text !== readKeyText(app)) writeKeyText(app, text)
  }
}
