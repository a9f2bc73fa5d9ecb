// Installs staged copies beside the stream, and catches them up through a temporary slot. The work is one open
// transaction of the target, which a batch finally takes over and commits with the state.
import { lsnText } from '../connectors/postgres/pgoutput.ts'
import { Background } from './background.ts'
import { ChangeBuffer } from './change-buffer.ts'
import { layoutOf } from './evolution.ts'
import { alteredFailure, forTable } from './failures.ts'
import type { Copy } from './background.ts'
import type { SourceTable } from './source-tables.ts'
import type { SecondReader, Source } from './source.ts'
import type { CopiedTable, TargetTransaction } from './target.ts'

/** After a round this short, so little is left that the stream can wait for it. */
const shortRoundMs = 1000

export async function installCopies(
  transaction: TargetTransaction,
  copies: readonly Copy[],
  entries: readonly CopiedTable[],
): Promise<void> {
  for (const copy of copies) {
    const { name } = copy.table
    const { layout: before, predecessors = [] } = entries.find((entry) => entry.name === name) ?? {}
    await forTable(name, 'pause', transaction.install(copy.table, copy, before))
    if (transaction.inheritSecurity === undefined) continue
    for (const predecessor of predecessors)
      await forTable(name, 'pause', transaction.inheritSecurity(name, predecessor, 'name'))
  }
}

export class Installation implements AsyncDisposable {
  readonly #source: Source
  readonly #transaction: TargetTransaction
  readonly #copies: readonly Copy[]
  #second: SecondReader | undefined
  #roundMs = Infinity
  round: Background<void>
  /** The next batch after this round takes over. */
  isLastRound = false
  changes = 0

  constructor(
    source: Source,
    transaction: TargetTransaction,
    copies: readonly Copy[],
    entries: readonly CopiedTable[],
  ) {
    this.#source = source
    this.#transaction = transaction
    this.#copies = copies
    this.round = new Background(installCopies(transaction, copies, entries))
  }

  /** Starts the next round. Rounds that no longer get shorter would never reach the stream. */
  async advance(tables: readonly SourceTable[], until: bigint): Promise<void> {
    await this.#transaction.refresh?.(tables)
    const run = async (): Promise<void> => {
      const startMs = Date.now()
      await this.#catchUp(until)
      const roundMs = Date.now() - startMs
      this.isLastRound ||= roundMs < shortRoundMs || roundMs >= this.#roundMs
      this.#roundMs = roundMs
    }
    this.round = new Background(run())
  }

  /** Returns the transaction, in which the tables have all that committed before `until`. */
  async finish(tables: readonly SourceTable[], until: bigint): Promise<TargetTransaction> {
    await this.#transaction.refresh?.(tables)
    await this.#catchUp(until)
    return this.#transaction
  }

  async #catchUp(until: bigint): Promise<void> {
    const followed = this.#copies
      .flatMap(({ table, lsn }) => (lsn === undefined ? [] : { table, layout: layoutOf(table), from: lsn }))
      .toSorted((a, b) => a.table.id - b.table.id)
    const from = followed.reduce((lowest, each) => (each.from < lowest ? each.from : lowest), until)
    if (from === until) return
    this.#second ??= await this.#source.secondReader(lsnText(from))
    const buffer = new ChangeBuffer(this.#second.reader, followed)
    for await (const [table, changes] of buffer.read(this.#second.client, until, () => false)) {
      if (changes === 'altered') throw alteredFailure(table.name)
      const types = this.#copies.find((copy) => copy.table === table)?.types ?? []
      await forTable(table.name, 'retry', this.#transaction.apply(table, types, changes))
    }
    this.changes += buffer.count
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.round.settled
    await using _ = this.#transaction
    await this.#second?.[Symbol.asyncDispose]()
  }
}
