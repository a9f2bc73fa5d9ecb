// Tracks the fields whose typed text has not been submitted, so that a dialog can ask before it discards them.
const typedFields = new WeakSet<EventTarget>()
const textFields =
  'input:not([type=checkbox], [type=radio], [type=range], [type=search]), textarea, [contenteditable]'

export function markTyped({ target }: { target: EventTarget }): void {
  typedFields.add(target)
}

export function markSubmitted(form: Element): void {
  for (const field of form.querySelectorAll(textFields)) typedFields.delete(field)
}

export function hasTypedText(container: Element | null): boolean {
  return [...(container?.querySelectorAll(textFields) ?? [])].some(
    (field) => typedFields.has(field) && ('value' in field ? field.value : field.textContent) !== '',
  )
}
