// Signs the coordinator's requests, so that operators and hosts cannot forge them. Untrusted nodes get only the public key.
import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { appSettings } from 'troupe'
import { fail } from '../text.ts'
import type { KeyObject } from 'node:crypto'
import type { Self } from 'troupe'

export interface SignedRequest {
  readonly json: string
  readonly signature: string
}

/** A signature is bound to its target, so a host cannot replay a request after the avatar has left. */
type Target = readonly [node: string, path: string, message: string]

const ed25519Pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex')
const keyFileName = 'coordinator.pem'
/** By data folder. */
const publicKeys = new Map<string, KeyObject>()

export class Signer {
  readonly publicKey: string
  readonly #key: KeyObject

  constructor(seed: Buffer) {
    this.#key = createPrivateKey({
      key: Buffer.concat([ed25519Pkcs8Prefix, seed]),
      format: 'der',
      type: 'pkcs8',
    })
    this.publicKey = createPublicKey(this.#key).export({ format: 'pem', type: 'spki' })
  }

  sign(target: Target, request: unknown): SignedRequest {
    const json = JSON.stringify(request)
    return { json, signature: sign(null, signedBytes(target, json), this.#key).toString('base64') }
  }
}

/** Makes the key available to all threads of this node. */
export function savePublicKey(dataDir: string, pem: string): void {
  const file = join(dataDir, keyFileName)
  writeFileSync(`${file}.new`, pem)
  renameSync(`${file}.new`, file)
}

/** Returns the request. Throws `message-forbidden` or `key-unavailable`. */
export function verified(self: Pick<Self, 'ref' | 'path'>, message: string, request: SignedRequest): unknown {
  const { dataDir, nodeName } = appSettings(self, 'academy')
  const { json, signature } = Object(request) as Partial<SignedRequest>
  if (typeof json === 'string' && typeof signature === 'string') {
    const bytes = signedBytes([nodeName, self.path, message], json)
    const isSignedBy = (key?: KeyObject) =>
      key !== undefined && verify(null, bytes, key, Buffer.from(signature, 'base64'))
    if (isSignedBy(publicKeys.get(dataDir)) || isSignedBy(loadPublicKey(dataDir))) return JSON.parse(json)
  }
  return fail(
    'message-forbidden',
    `Cannot accept "${message}": the academy did not sign it for this node`,
    "Use the academy's commands instead of sending messages to its actors.",
  )
}

function loadPublicKey(dataDir: string): KeyObject {
  const file = join(dataDir, keyFileName)
  if (!existsSync(file))
    fail('key-unavailable', "This node does not have the academy's public key yet", 'Retry in a few seconds.')
  const key = createPublicKey(readFileSync(file))
  publicKeys.set(dataDir, key)
  return key
}

function signedBytes(target: Target, json: string): Buffer {
  return Buffer.from(JSON.stringify(target) + json)
}
