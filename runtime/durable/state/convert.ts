// Handles `$convert`, with which `troupe migrate` stores an entity's state in the loaded version.
import { Fault } from '../../faults/fault.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Envelope, Postponed } from '../../protocol/envelope.ts'
import type { Durable } from '../durable.ts'

/** An activation converts too, so there is work only for a redo. */
export async function convert(cell: Cell, durable: Durable, { payload, origin }: Envelope): Postponed {
  const { isRedo, version } = Object(payload) as { isRedo: boolean; version: number }
  const attempt = `Cannot convert "${cell.path}"`
  try {
    if (version !== cell.definition.version)
      throw new Fault(
        'definition-differs',
        `${attempt}: its node has version ${cell.definition.version}, not ${version}`,
        { hint: 'Finish the release on all nodes first.' },
      )
    await durable.settle(false)
    const { conversion, state } = await durable.stored.reread(isRedo)
    if (conversion !== 'none' && cell.extras.durable === durable) {
      if (isRedo) cell.state = state
      await durable
        .storeConversion()
        .catch((error: unknown) => durable.stored.log.fail(Fault.wrap(error, 'journal-failed', attempt)))
      await durable.settle(false)
    }
    return () => {
      origin?.settle(undefined)
      if (cell.accepted === 1) cell.host.passivateSoon(cell)
      return 'taken'
    }
  } catch (error) {
    return () => (origin?.refuse(Fault.wrap(error, 'journal-failed', attempt)), 'taken')
  }
}
