// The baseline setup: this process and a subprocess, linked without actors.
import { BareAsker, BareSource, role } from '../threads/bare-roles.ts'
import { dial } from '../limit/cluster/pipe.ts'
import { makeIdentities } from '../limit/cluster/identity.ts'
import { Subprocess } from './subprocess.ts'
import { PipeLink } from '../limit/cluster/pipe-link.ts'
import type { AskFigures } from '../threads/latencies.ts'
import type { BareInput, BareJob } from './bare-entry.ts'
import type { BarePeer } from '../limit/cluster/pipe.ts'
import type { Role } from '../threads/bare-roles.ts'

export class BarePair {
  readonly #subprocess: Subprocess
  readonly #link: PipeLink
  readonly #roles: Role[] = []

  private constructor(subprocess: Subprocess, link: PipeLink) {
    this.#subprocess = subprocess
    this.#link = link
    link.listen((to, kind, payload) => this.#roles[to]?.receive(kind, payload, link))
  }

  static async open(peer: BarePeer): Promise<BarePair> {
    const [own, other] = makeIdentities()
    const subprocess = await Subprocess.start({
      entry: 'bare-entry',
      input: { peer, identity: other } satisfies BareInput,
    })
    const pipe = await dial(peer, own, await subprocess.next<string>())
    return new BarePair(subprocess, new PipeLink(pipe))
  }

  /** Prepares the sink. Returns a function that sends the messages and resolves with their sum. */
  async ready(job: BareJob): Promise<() => Promise<number>> {
    await this.#subprocess.request({ ...job })
    return () => {
      const counted = this.#subprocess.next<number>()
      const source = new BareSource(job.payload, job.messages, this.#link)
      this.#roles[role.source] = source
      source.start()
      return counted
    }
  }

  ask(places: number, asks: number): Promise<AskFigures> {
    const asker = new BareAsker(this.#link)
    this.#roles[role.asker] = asker
    return asker.run(places, asks)
  }
}
