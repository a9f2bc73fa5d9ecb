// The zones and hosts that members declare with the labels `zone=NAME` and `host=NAME`.

/** The larger kind comes first. */
export const domainKinds = ['zone', 'host'] as const
export type DomainKind = (typeof domainKinds)[number]

export interface Labelled {
  readonly labels?: readonly string[]
}

export function domainOf({ labels }: Labelled, kind: DomainKind): string | undefined {
  return labels?.find((label) => label.startsWith(`${kind}=`))?.slice(kind.length + 1)
}

/** How many of the others fail together with the member. One shared zone outweighs any number of shared hosts. */
export function crowdingOf(member: Labelled, group: readonly Labelled[]): number {
  const sharing = (kind: DomainKind): number => {
    const domain = domainOf(member, kind)
    return domain === undefined
      ? 0
      : group.filter((one) => one !== member && domainOf(one, kind) === domain).length
  }
  return sharing('zone') * (group.length + 1) + sharing('host')
}
