// Loads the AWS SDK, which is optional. It is apart from the client, whose declarations must not need the SDK.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { S3Connection } from './connection.ts'

/** @throws {Fault} `library-missing` */
export async function loadS3(): Promise<typeof S3Connection> {
  const loaded = await import('./connection.ts').catch((cause: unknown) => {
    throw new Fault('library-missing', 'S3 needs the package @aws-sdk/client-s3, which is not installed', {
      hint: 'Run: npm install --include=optional',
      cause,
    })
  })
  return loaded.S3Connection
}
