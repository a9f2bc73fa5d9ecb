// Saves what a form has under its name. The server decides whether that name is taken, because it knows which spellings are equal.
import { call, t } from 'troupe/inspector'

/** @param name as it was typed @param isOpened the form has opened or saved this very name */
export async function saveNamed(
  command: string,
  input: object,
  name: string,
  isOpened: boolean,
): Promise<void> {
  await call(command, { ...input, new: !isOpened }).catch((error: unknown) => {
    if ((error as { code?: string }).code !== 'entity-exists') throw error
    throw new Error(t('{id} already exists. Use another name, or open it to change it.', { id: name }))
  })
}
