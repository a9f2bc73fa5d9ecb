// MLS (RFC 9420) operations on serialized group states. Each returns the new state and stores nothing.
import * as mls from 'ts-mls'

const cipherSuite = await mls.getCiphersuiteImpl(
  mls.getCiphersuiteFromName('MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519'),
)

// Credentials need no further check here: every MLS message arrives in a feed that its sender has signed.
const clientConfig: mls.ClientConfig = {
  keyRetentionConfig: { ...mls.defaultKeyRetentionConfig, retainKeysForEpochs: 16 },
  lifetimeConfig: mls.defaultLifetimeConfig,
  keyPackageEqualityConfig: mls.defaultKeyPackageEqualityConfig,
  paddingConfig: mls.defaultPaddingConfig,
  authService: mls.defaultAuthenticationService,
}

export interface OwnKeyPackage {
  readonly published: Uint8Array
  readonly secrets: mls.PrivateKeyPackage
}

export async function createKeyPackage(device: string): Promise<OwnKeyPackage> {
  const credential = { credentialType: 'basic', identity: new TextEncoder().encode(device) } as const
  const { publicPackage, privatePackage } = await mls.generateKeyPackage(
    credential,
    mls.defaultCapabilities(),
    mls.defaultLifetime,
    [],
    cipherSuite,
  )
  return {
    published: mls.encodeMlsMessage({
      version: 'mls10',
      wireformat: 'mls_key_package',
      keyPackage: publicPackage,
    }),
    secrets: privatePackage,
  }
}

export function ownerOf(keyPackage: Uint8Array): string {
  return identityOf(decode(keyPackage, 'mls_key_package').keyPackage.leafNode)
}

export async function createGroup(id: string, device: string): Promise<Uint8Array> {
  const { published, secrets } = await createKeyPackage(device)
  const { keyPackage } = decode(published, 'mls_key_package')
  return mls.encodeGroupState(
    await mls.createGroup(new TextEncoder().encode(id), keyPackage, secrets, [], cipherSuite, clientConfig),
  )
}

export async function changeMembers(
  stored: Uint8Array,
  added: readonly Uint8Array[],
  removed: readonly string[],
): Promise<{ state: Uint8Array; commit: Uint8Array; welcome: Uint8Array | undefined }> {
  const state = restore(stored)
  const extraProposals: mls.Proposal[] = added.map((bytes) => ({
    proposalType: 'add',
    add: { keyPackage: decode(bytes, 'mls_key_package').keyPackage },
  }))
  for (const [index, node] of state.ratchetTree.entries()) {
    if (node?.nodeType === 'leaf' && removed.includes(identityOf(node.leaf)))
      extraProposals.push({ proposalType: 'remove', remove: { removed: index / 2 } })
  }
  const { newState, commit, welcome } = await mls.createCommit(
    { state, cipherSuite },
    { extraProposals, ratchetTreeExtension: true },
  )
  return {
    state: mls.encodeGroupState(newState),
    commit: mls.encodeMlsMessage(commit),
    welcome: welcome && mls.encodeMlsMessage({ version: 'mls10', wireformat: 'mls_welcome', welcome }),
  }
}

export async function join(bytes: Uint8Array, { published, secrets }: OwnKeyPackage): Promise<Uint8Array> {
  const { welcome } = decode(bytes, 'mls_welcome')
  const { keyPackage } = decode(published, 'mls_key_package')
  const copies = {
    initPrivateKey: new Uint8Array(secrets.initPrivateKey),
    hpkePrivateKey: new Uint8Array(secrets.hpkePrivateKey),
    signaturePrivateKey: new Uint8Array(secrets.signaturePrivateKey),
  }
  return mls.encodeGroupState(
    await mls.joinGroup(welcome, keyPackage, copies, mls.emptyPskIndex, cipherSuite),
  )
}

export async function protect(
  stored: Uint8Array,
  text: string,
): Promise<{ state: Uint8Array; message: Uint8Array }> {
  const { newState, privateMessage } = await mls.createApplicationMessage(
    restore(stored),
    new TextEncoder().encode(text),
    cipherSuite,
  )
  return {
    state: mls.encodeGroupState(newState),
    message: mls.encodeMlsMessage({ version: 'mls10', wireformat: 'mls_private_message', privateMessage }),
  }
}

/** Whether a message has arrived before the commit that starts its epoch. */
export function isEarly(stored: Uint8Array, message: Uint8Array): boolean {
  return decode(message, 'mls_private_message').privateMessage.epoch > restore(stored).groupContext.epoch
}

/** A commit has no text. */
export async function unprotect(
  stored: Uint8Array,
  message: Uint8Array,
): Promise<{ state: Uint8Array; text: string | undefined }> {
  const result = await mls.processPrivateMessage(
    restore(stored),
    decode(message, 'mls_private_message').privateMessage,
    mls.emptyPskIndex,
    cipherSuite,
  )
  return {
    state: mls.encodeGroupState(result.newState),
    text: result.kind === 'applicationMessage' ? new TextDecoder().decode(result.message) : undefined,
  }
}

function identityOf({ credential }: mls.LeafNode): string {
  return credential.credentialType === 'basic' ? new TextDecoder().decode(credential.identity) : ''
}

// The library gets copies, because it expects the `slice` of Uint8Array and not that of Buffer.
function restore(stored: Uint8Array): mls.ClientState {
  const [state] = mls.decodeGroupState(new Uint8Array(stored), 0) ?? []
  if (state === undefined) throw new Error('The MLS group state is damaged')
  return { ...state, clientConfig }
}

function decode<F extends mls.MLSMessage['wireformat']>(
  bytes: Uint8Array,
  format: F,
): Extract<mls.MLSMessage, { wireformat: F }> {
  const [message] = mls.decodeMlsMessage(new Uint8Array(bytes), 0) ?? []
  if (message?.wireformat !== format) throw new Error(`Expected an ${format}`)
  return message as Extract<mls.MLSMessage, { wireformat: F }>
}
