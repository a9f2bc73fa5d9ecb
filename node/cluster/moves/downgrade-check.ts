// Checks that a root can move to older code: each definition that is older on the target needs a `downgrade`.
import { definitionName, hosting, versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'

/** The target's older versions, by definition name. */
export type LowerVersions = ReadonlyMap<string, number>

/** @param definitions local `name@version` list @param hosts the target's list */
export function lowerVersions(definitions: readonly string[], hosts: readonly string[]): LowerVersions {
  const older = definitions.filter((one) => hosting(hosts, one) === 'none')
  const versions = older.map((one) => [definitionName(one), versionIn(hosts, definitionName(one))] as const)
  return new Map(versions.filter(([, version]) => version > 0))
}

/** Rewrites `name@version` entries to the target's older versions. */
export function withTargetVersions(definitions: readonly string[], lower: LowerVersions): string[] {
  return definitions.map((one) => {
    const version = lower.get(definitionName(one))
    return version === undefined ? one : `${definitionName(one)}@${version}`
  })
}

/** Returns a fault if a required `downgrade` is missing. */
export function checkDowngrade(
  attempt: string,
  lower: LowerVersions,
  loaded: Definitions,
): Fault | undefined {
  for (const [name, version] of lower) {
    const own = loaded.find(name)
    if (own?.spec.downgrade !== undefined) continue
    return new Fault(
      'definition-unhosted',
      `${attempt}: version ${version} of "${name}" is there, and version ${own?.version ?? 0} has no downgrade`,
      {
        hint: 'Give the newer version a downgrade, or load the same version there.',
        details: { definition: name, version },
      },
    )
  }
  return undefined
}
