// Reads values from the flat XML responses of S3 and STS.
const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** The texts of the elements with this name. */
export function xmlElements(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>([^<]+)</${name}>`, 'g'))].map(([, text = '']) =>
    text.replaceAll(
      /&#?(\w+);/g,
      (_, entity: string) => entities[entity] ?? String.fromCodePoint(Number(`0${entity}`)),
    ),
  )
}
