// Teaches the kernel to dispose the resources that are servers or child processes, whose modules it does not import.
import { resourceKinds } from '../../../runtime/cell/resources/resources.ts'
import { disposeProgram, followProgram, isProgram } from './program-disposal.ts'
import {
  acceptedDuring,
  disposeServer,
  disposeWebSocketServer,
  followServer,
  isServer,
  isWebSocketServer,
} from './server-disposal.ts'
import type { ResourceKind } from '../../../runtime/cell/resources/resources.ts'

const systemResources: ResourceKind = {
  follow(opening) {
    const accepted = opening === undefined ? [] : acceptedDuring(opening)
    return (resource) => {
      if (isServer(resource)) followServer(resource, accepted)
      if (isProgram(resource)) followProgram(resource)
    }
  },
  dispose(resource, flush, guard) {
    if (isServer(resource)) return disposeServer(resource, flush, guard)
    if (isWebSocketServer(resource)) return disposeWebSocketServer(resource, flush, guard)
    return isProgram(resource) ? disposeProgram(resource, flush) : undefined
  },
}

/** Call it in each thread that hosts actors. A second call does nothing. */
export function addSystemResources(): void {
  resourceKinds.add(systemResources)
}
