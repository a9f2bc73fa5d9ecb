// Converts between a record's body and the JSON of a journal export.
import { LocalRef, isRef } from '../../../runtime/messaging/ref.ts'
import { checkStorable, storedValuesMost } from '../../../runtime/durable/state/storable.ts'
import { findSharedObjects } from '../../../runtime/durable/state/shared-objects.ts'
import { fromExactJson, toExactJson } from '../../../transports/codec/exact-json.ts'
import type { Commit, CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { JournalAdminContext } from '../maintenance/admin-context.ts'

type StoredState = NonNullable<Commit['state']>

export function jsonOfBody(codec: CommitCodec, body: Uint8Array): unknown {
  return toExactJson(withStates(codec.decode(body), renumbered), isRef)
}

/** Decoding makes one ref of a Set's two refs to one path, so the shared objects are numbered anew. */
function renumbered({ shared, ...state }: StoredState): StoredState {
  return shared === undefined ? state : { ...state, shared: findSharedObjects(state.data) ?? [] }
}

/** @throws if the JSON is no commit; the file is untrusted */
export function bodyOfJson(
  { codec, refAt }: Pick<JournalAdminContext, 'codec' | 'refAt'>,
  json: unknown,
  attempt: string,
): Uint8Array {
  // As one object, a Set's two refs to one path would shift the numbers of all later objects.
  const value = fromExactJson(json, (path) => new LocalRef((refAt(path) as LocalRef).host, undefined, path))
  if (typeof value !== 'object' || value === null) throw new TypeError('not a commit')
  const commit = withStates(value, (state) => {
    checkStorable(state.data, attempt, { valuesMax: storedValuesMost })
    return { ...state, isChecked: true }
  })
  const body = codec.encode(commit, attempt).slice()
  const valuesIn = (bytes: Uint8Array): string =>
    JSON.stringify(toExactJson(unshared(codec.decode(bytes)), isRef))
  const values = valuesIn(body)
  const hasShared = (commit.state ?? commit.converted)?.shared ?? commit.events?.find((event) => event[3])
  if (hasShared === undefined) return body
  // The JSON has every value in full. Release 0.9.0 could export wrong numbers, which must not change those values.
  const plain = codec.encode(unshared(commit), attempt).slice()
  return values === valuesIn(plain) ? body : plain
}

function withStates(commit: Commit, change: (state: StoredState) => StoredState): Commit {
  const { state, converted } = commit
  return {
    ...commit,
    ...(state && { state: change(state) }),
    ...(converted && { converted: change(converted) }),
  }
}

function unshared(commit: Commit): Commit {
  const events = commit.events?.map(([name, payload, version]) => [name, payload, version] as const)
  const states = withStates(commit, ({ version, data, removed, isChecked = false }) => ({
    version,
    data,
    shared: [],
    removed,
    isChecked,
  }))
  return { ...states, ...(events && { events }) }
}
