// Signs the coordinator's requests, so that operators and hosts cannot forge them. Untrusted nodes get only the public key.
// Trusted nodes share the cluster key, so they get a MAC, which is much cheaper than a signature.
import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, appSettings, replaceFile } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { fail } from '../text.ts'
import type { KeyObject } from 'node:crypto'
import type { Self } from 'troupe'

type ClusterKey = ReturnType<typeof clusterKey>
type Host = Pick<Self, 'ref' | 'path'>

/** It has either a signature or a MAC. */
export interface SignedRequest {
  readonly json: string
  readonly signature?: string
  readonly mac?: string
}

/** A signature is bound to its target, so a host cannot replay a request after the avatar has left. */
type Target = readonly [node: string, path: string, message: string]

const ed25519Pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex')
const keyFileName = 'coordinator.pem'
const macPurpose = 'academy avatar'
/** Both by data folder. A key is read again when it fails, because it may have been replaced. */
const publicKeys = new Map<string, KeyObject>()
const clusterKeys = new Map<string, ClusterKey>()

export class Signer {
  readonly publicKey: string
  readonly #key: KeyObject

  constructor(seed: Buffer) {
    this.#key = createPrivateKey({
      key: Buffer.concat([ed25519Pkcs8Prefix, seed]),
      format: 'der',
      type: 'pkcs8',
    })
    this.publicKey = createPublicKey(this.#key).export({ format: 'pem', type: 'spki' }).toString()
  }

  sign(target: Target, request: unknown): SignedRequest {
    const json = JSON.stringify(request)
    return {
      json,
      signature: sign(null, Buffer.from(signedText(target, json)), this.#key).toString('base64'),
    }
  }
}

/** Authenticates a request for a trusted node. */
export function withMac(key: ClusterKey, target: Target, request: unknown): SignedRequest {
  const json = JSON.stringify(request)
  return { json, mac: key.sign(macPurpose, signedText(target, json)).mac }
}

/** Makes the key available to all threads of this node. */
export function savePublicKey(dataDir: string, pem: string): void {
  replaceFile(join(dataDir, keyFileName), pem)
}

/** Returns the request. Throws `message-forbidden` or `key-unavailable`. */
export function verified(self: Host, message: string, request: SignedRequest): unknown {
  const { dataDir, nodeName } = appSettings(self, 'academy')
  const { json, signature, mac } = Object(request) as Partial<SignedRequest>
  if (typeof json === 'string') {
    const text = signedText([nodeName, self.path, message], json)
    if (typeof mac === 'string' && hasMac(self, dataDir, text, mac)) return JSON.parse(json)
    if (typeof signature === 'string' && hasSignature(dataDir, text, signature)) return JSON.parse(json)
  }
  return fail(
    'message-forbidden',
    `Cannot accept "${message}": the academy did not sign it for this node`,
    "Use the academy's commands instead of sending messages to its actors.",
  )
}

function hasMac(self: Host, dataDir: string, text: string, mac: string): boolean {
  const isMadeWith = (key?: ClusterKey): boolean => {
    try {
      return key?.verify(macPurpose, { text, mac }) !== undefined
    } catch (error) {
      if (!Fault.is(error)) throw error
      return false
    }
  }
  return (
    isMadeWith(clusterKeys.get(dataDir)) ||
    isMadeWith(clusterKeys.set(dataDir, clusterKey(self)).get(dataDir))
  )
}

function hasSignature(dataDir: string, text: string, signature: string): boolean {
  const isSignedBy = (key?: KeyObject): boolean =>
    key !== undefined && verify(null, Buffer.from(text), key, Buffer.from(signature, 'base64'))
  return isSignedBy(publicKeys.get(dataDir)) || isSignedBy(loadPublicKey(dataDir))
}

function loadPublicKey(dataDir: string): KeyObject {
  const file = join(dataDir, keyFileName)
  if (!existsSync(file))
    fail('key-unavailable', "This node does not have the academy's public key yet", 'Retry in a few seconds.')
  const key = createPublicKey(readFileSync(file))
  publicKeys.set(dataDir, key)
  return key
}

function signedText(target: Target, json: string): string {
  return JSON.stringify(target) + json
}
