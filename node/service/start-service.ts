// The public entry to the service, which loads the HTTP libraries on first use.
import { requireNodeJs } from '../platform/require-node.ts'
import type { Service, ServiceOptions } from './service-options.ts'

/**
 * Starts a node with the HTTP and WebSocket API, as `troupe serve` does. It needs `data`, `store`, `cluster` or `temporary`.
 * @throws {Fault} `config-invalid` `address-invalid` `address-unusable` `tls-required` `tls-invalid`, and those of `startNode`
 */
export async function startService(options: ServiceOptions): Promise<Service> {
  requireNodeJs()
  const { openService } = await import('./service.ts')
  return await openService(options)
}
