// Internal fields that have been renamed since a release's tests read them. Their names are all that is edited in a test.
const renamed: readonly (readonly [former: RegExp, name: string])[] = [
  [/\bduties\b/g, 'deliveryState'],
  [/\bspeaks\b(?! \w)/g, 'supportedLevel'],
  [/(?<=(state|facts|mixed\)*)\.)language\b/g, 'formatLevel'],
  // A stub of the internal `Host`, which has gained this method.
  [/host: \{ registry: new Map\(\)(?= \})/g, "$&, compatibility: () => 'current'"],
  // The same for the owner of a `ReplicationServer`.
  [/(?<=^ +keyOf: \(\) => 'ada',)$/g, ' unitOf: () => ({}),'],
]

export function withTodaysNames(text: string): string {
  const lines = text
    .split('\n')
    .map((line) =>
      line.includes(" from '")
        ? line
        : renamed.reduce((edited, [former, name]) => edited.replaceAll(former, name), line),
    )
  return lines.join('\n')
}
