// Where a continuous backup keeps its objects: below a prefix in S3, or in a folder.
import { folderStore } from './stores/folder-store.ts'
import { s3Store } from './stores/s3-store.ts'
import type { ObjectStore } from './stores/contract.ts'

/** @throws {Fault} `argument-invalid` */
export function objectStore(location: string, signal?: AbortSignal): ObjectStore {
  return location.includes('://') ? s3Store(location, process.env, signal) : folderStore(location)
}
