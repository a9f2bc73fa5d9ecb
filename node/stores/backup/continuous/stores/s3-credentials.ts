// Finds S3 credentials in the environment: fixed keys, or a web identity token that STS exchanges for temporary keys.
import { readFile } from 'node:fs/promises'
import { Fault } from '../../../../../runtime/fault.ts'
import { Mutex } from '../../../../../runtime/scheduling/mutex.ts'
import { xmlElements } from '../../../../platform/xml-elements.ts'
import type { S3Options } from '../../../../platform/s3-client.ts'

const requestTimeoutMs = 30_000
const renewBeforeExpiryMs = 300_000

type Credentials = Pick<S3Options, 'accessKeyId' | 'secretAccessKey' | 'sessionToken'>
type Session = Credentials & { readonly expiresMs: number }

interface WebIdentity {
  readonly endpoint: string
  readonly role: string
  readonly sessionName: string
  readonly tokenFile: string
}

/** Undefined if the environment has none. Fixed keys come first, as in the AWS SDKs. */
export function credentialsFrom(
  env: NodeJS.ProcessEnv,
  region: string,
): (() => Promise<Credentials>) | undefined {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = env
  const { AWS_SESSION_TOKEN: sessionToken } = env
  if (accessKeyId !== undefined && secretAccessKey !== undefined)
    return async () => ({ accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) })

  const { AWS_ROLE_ARN: role, AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile } = env
  if (role === undefined || tokenFile === undefined) return undefined
  const endpoint =
    env['AWS_ENDPOINT_URL_STS'] ?? env['AWS_ENDPOINT_URL'] ?? `https://sts.${region}.amazonaws.com`
  const identity = { endpoint, role, tokenFile, sessionName: env['AWS_ROLE_SESSION_NAME'] ?? 'troupe-backup' }
  const renewing = new Mutex()
  let session: Session | undefined
  return () =>
    renewing.run(async () => {
      if (session === undefined || Date.now() > session.expiresMs - renewBeforeExpiryMs)
        session = await assumeRole(identity)
      return session
    })
}

/** Reads the file each time, because Kubernetes replaces the token before it expires. */
async function assumeRole({ endpoint, role, sessionName, tokenFile }: WebIdentity): Promise<Session> {
  const response = await fetch(endpoint, {
    method: 'POST',
    body: new URLSearchParams({
      Action: 'AssumeRoleWithWebIdentity',
      Version: '2011-06-15',
      RoleArn: role,
      RoleSessionName: sessionName,
      WebIdentityToken: (await readFile(tokenFile, 'utf8')).trim(),
    }),
    redirect: 'error',
    signal: AbortSignal.timeout(requestTimeoutMs),
  })
  const xml = await response.text()
  const field = (name: string): string => xmlElements(xml, name)[0]?.trim() ?? ''
  const expiresMs = Date.parse(field('Expiration'))
  if (!response.ok || Number.isNaN(expiresMs)) {
    throw new Fault(
      'backup-failed',
      `Cannot assume the role ${role}: STS returned ${response.status} ${field('Code')}`,
      {
        hint: "Check that the role's trust policy accepts the issuer, audience and subject of the token.",
      },
    )
  }
  return {
    accessKeyId: field('AccessKeyId'),
    secretAccessKey: field('SecretAccessKey'),
    sessionToken: field('SessionToken'),
    expiresMs,
  }
}
