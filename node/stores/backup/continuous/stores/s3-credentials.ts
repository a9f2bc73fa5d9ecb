// Chooses the SDK's provider of a backup's credentials by the variables that the operator has set.
// The SDK's default chain is not used alone, because it ends at the instance metadata service without being asked to.
import { readFile } from 'node:fs/promises'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { refusalOf } from '../../../../platform/s3/failures.ts'
import type { S3Settings } from '../../../../platform/s3/connection.ts'

type Credentials = S3Settings['credentials']
type Provider = Extract<Credentials, () => unknown>

/** Undefined if the environment names no source. The SDK renews temporary keys before they expire. */
export function credentialsFrom(env: NodeJS.ProcessEnv): Credentials | undefined {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = env
  const { AWS_SESSION_TOKEN: sessionToken, AWS_PROFILE: profile } = env
  const { AWS_ROLE_ARN: roleArn, AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile } = env
  const endpoint = env['AWS_ENDPOINT_URL_STS'] ?? env['AWS_ENDPOINT_URL']
  // The mode `auto` would ask the instance metadata service for the region.
  const clientConfig = { defaultsMode: 'standard' } as const
  if (accessKeyId !== undefined && secretAccessKey !== undefined)
    return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) }
  if (roleArn !== undefined && tokenFile !== undefined) {
    const hint = "Check that the role's trust policy accepts the issuer, audience and subject of the token."
    return provider(`assume the role ${roleArn}`, hint, async () => {
      const { fromWebToken } = await import('@aws-sdk/credential-provider-web-identity')
      // Kubernetes replaces the token before it expires.
      const webIdentityToken = (await readFile(tokenFile, 'utf8')).trim()
      const roleSessionName = env['AWS_ROLE_SESSION_NAME'] ?? 'troupe-backup'
      const sts = { ...clientConfig, ...(endpoint !== undefined && { endpoint }) }
      return fromWebToken({ roleArn, roleSessionName, webIdentityToken, clientConfig: sts })
    })
  }
  if (profile !== undefined) {
    return provider(`use the AWS profile ${profile}`, 'Check the profile in ~/.aws.', async () =>
      (await import('@aws-sdk/credential-provider-ini')).fromIni({
        profile,
        clientConfig,
        ignoreCache: true,
      }),
    )
  }
  const container = env['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'] ?? env['AWS_CONTAINER_CREDENTIALS_FULL_URI']
  if ((container ?? '') === '' && env['AWS_EC2_METADATA_DISABLED'] !== 'false') return undefined
  return provider('get the keys of a role', 'Check the role of the container or instance.', async () =>
    (await import('@aws-sdk/credential-provider-node')).defaultProvider({ clientConfig }),
  )
}

function provider(action: string, hint: string, load: () => Promise<Provider>): Provider {
  return async (caller) => {
    try {
      return await (
        await load()
      )(caller)
    } catch (error) {
      const refusal = refusalOf(error)
      const reason = refusal
        ? `STS returned ${refusal.status} ${(error as Error).name}`
        : (error as Error).message
      throw new Fault('backup-failed', `Cannot ${action}: ${reason}`, { hint })
    }
  }
}
