// Turns the patch of a prepared transaction into the whole state that it leads to, before its entity is converted.
import { preparedTimer } from '../../../protocol/transaction-messages.ts'
import { copyData } from '../../../base/copy-data.ts'
import { patchedState } from './apply.ts'
import type { Commit, CommitCodec } from '../../../contracts/commit.ts'
import type { DeliveryState } from '../../delivery-state.ts'
import type { Prepared } from '../../../protocol/transaction-messages.ts'

/**
 * @param written the committed state, in the version that has prepared the change
 * @param hasLostBase the patch was made for a state that is lost, so it is lost too
 */
export function expandPreparedPatch(
  deliveryState: DeliveryState,
  { written, hasLostBase = false }: { readonly written: Commit['state']; readonly hasLostBase?: boolean },
  codec: CommitCodec,
): void {
  const timer = deliveryState.internal.get(preparedTimer)
  if (timer === undefined || written === undefined) return
  const prepared = timer.payload as Prepared
  const { patch, ...rest } = codec.decode(new Uint8Array(prepared.body))
  if (patch === undefined) return
  const next = hasLostBase ? written : patchedState({ ...written, data: copyData(written.data) }, patch)
  const state = { ...next, isChecked: true }
  const body = new Uint8Array(codec.encode({ ...rest, state }, 'read a prepared transaction'))
  deliveryState.apply({ timers: [{ ...timer, payload: { ...prepared, body } }] })
}
