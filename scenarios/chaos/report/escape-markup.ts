// Escapes text for HTML and XML content and attributes.

const names: Readonly<Record<string, string>> = { '&': 'amp', '<': 'lt', '>': 'gt', '"': 'quot', "'": '#39' }

export function escapeMarkup(text: string): string {
  // XML forbids other control characters, even as character references.
  const plain = text.replaceAll(/[^\t\n\r\u0020-\uD7FF\uE000-\uFFFD]/g, '\uFFFD')
  return plain.replaceAll(/[&<>"']/g, (character) => `&${names[character]};`)
}
