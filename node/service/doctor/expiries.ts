// The credentials that an operator must replace before they expire, for `doctor` and for a gauge.
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { Fault } from '../../../runtime/faults/fault.ts'
import { within, expired } from '../../../runtime/time/timeout.ts'
import type { AppMetric } from '../../apps/app.ts'
import type { Node } from '../../node.ts'
import type { Finding } from './finding.ts'

/** Shorter than the 30 days at which ACME clients commonly renew a certificate. */
const noticeMs = 21 * 86_400_000

export interface Expiry {
  readonly kind: 'authority' | 'service-token' | 'https-certificate'
  readonly subject: string
  readonly leftMs: number
  readonly hint: string
}

/** Leaves out what cannot be read now, as during a failover. */
export async function nextExpiries(node: Node, tlsCert: string | undefined): Promise<Expiry[]> {
  const [authorityMs, token, certificateMs] = await Promise.all([
    node.cluster?.joinTokens?.authorityEndMs().catch(() => undefined),
    tokenExpiry(node).catch(() => undefined),
    tlsCert === undefined ? undefined : certificateEndMs(tlsCert).catch(() => undefined),
  ])
  const nowMs = node.runtime.host.clock.wall()
  const expiries: Expiry[] = []
  if (authorityMs !== undefined)
    expiries.push({
      kind: 'authority',
      subject: "the cluster's certificate authority",
      leftMs: authorityMs - nowMs,
      hint: `Replace it with "troupe ${node.storeEnvironment === undefined ? 'cluster rotate' : 'store rotate-secret'}". Nodes cannot connect without it.`,
    })
  if (token !== undefined)
    expiries.push({
      kind: 'service-token',
      subject: `the service token "${token.name}"`,
      leftMs: token.expiresAt - nowMs,
      hint: 'Create a new one of that name with "troupe token create", or revoke it.',
    })
  if (certificateMs !== undefined)
    expiries.push({
      kind: 'https-certificate',
      subject: 'the certificate for HTTPS',
      leftMs: certificateMs - nowMs,
      hint: 'Renew it. The service loads the new file by itself.',
    })
  return expiries
}

export function expiryFindings(expiries: readonly Expiry[]): Finding[] {
  return expiries
    .filter(({ leftMs }) => leftMs < noticeMs)
    .map(({ subject, leftMs, hint }) => ({
      check: 'expiry',
      level: 'warning',
      message: `${subject} ${leftMs > 0 ? `expires in ${(leftMs / 86_400_000).toFixed(1)} days` : 'has expired'}`,
      hint,
    }))
}

/** Without the identity key, only the administrator's token works, so `doctor`'s own request would not show it. */
export async function tokenStoreFindings(node: Node): Promise<Finding[]> {
  const error = await tokenExpiry(node).catch((thrown: unknown) => thrown)
  if (!Fault.is(error)) return await accountWarnings(node)
  if (!['key-unavailable', 'key-invalid'].includes(error.code)) return []
  // A node that has just joined a cluster is still fetching the key.
  const level = node.cluster === undefined ? 'problem' : 'warning'
  return [{ check: 'identity', level, message: error.message, hint: error.hint }]
}

async function accountWarnings({ apps, runtime }: Node): Promise<Finding[]> {
  const asked = apps.access.provider?.warnings?.().catch(() => [])
  const warnings = asked && (await within(runtime.host.clock, { ms: 500 }, asked))
  if (warnings === undefined || warnings === expired) return []
  return warnings.map(({ message, hint }) => ({ check: 'identity', level: 'warning', message, hint }))
}

export function expiryMetric(expiries: readonly Expiry[]): AppMetric {
  return {
    name: 'troupe_next_expiry_seconds',
    help: 'Time until an operator must have replaced a credential of this kind.',
    type: 'gauge',
    values: expiries.map(({ kind, leftMs }) => ({ labels: { kind }, value: leftMs / 1_000 })),
  }
}

/** Metrics must not wait for the tokens' store while the cluster has no quorum. */
async function tokenExpiry({
  apps,
  runtime,
}: Node): Promise<{ name: string; expiresAt: number } | undefined> {
  const asked = apps.access.provider?.nextTokenExpiry?.()
  const token = asked && (await within(runtime.host.clock, { ms: 500 }, asked))
  return token === expired ? undefined : token
}

async function certificateEndMs(file: string): Promise<number> {
  return new X509Certificate(await readFile(file)).validToDate.getTime()
}
