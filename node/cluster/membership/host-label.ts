// The label that names a node's machine, so that voters and copies are spread over machines.
import { domainOf } from '../../../runtime/cluster/placement/failure-domains.ts'
import { textHash } from '../../../runtime/cluster/placement/text-hash.ts'
import { nodeNameMax } from '../../../runtime/cluster/state/field-schemas.ts'
import { labelsMax } from '../../../runtime/cluster/state/member.ts'

/** Adds `host=MACHINE`, unless the labels name a host or have no room. */
export function withHostLabel(labels: readonly string[], machine: string | undefined): readonly string[] {
  if (machine === undefined || domainOf({ labels }, 'host') !== undefined || labels.length >= labelsMax)
    return labels
  const label = `host=${machine}`
  const valid = label.replaceAll(/[^\w.=-]/g, '-')
  if (valid === label && label.length <= nodeNameMax) return [...labels, label]
  const suffix = `~${textHash(machine).toString(36)}`
  return [...labels, valid.slice(0, nodeNameMax - suffix.length) + suffix]
}
