// Parameters and conversions shared by the identity commands.
import { Fault, param } from 'troupe'
import type { FileContent } from 'troupe'

export const dayMs: number = 86_400_000
export const lifetimeBounds = { min: 1_000, max: 3_650 * dayMs }
export const userName: ReturnType<typeof param.text> = { ...param.text('user name'), namesUser: true }
export const roleOption = param.repeated(param.text('a role, or ROLE@PROJECT'))
export const fileOption = param.option({
  ...param.content('read the secret from a file, or - for stdin'),
  isSecret: true,
})
export const passwordOptions = { password: param.option(param.secret('password')), file: fileOption }

export const codeOption = param.option(
  param.secret('a one-time code or recovery code, if the account has a second factor'),
)

/** A secret given directly, or in a file so that it stays out of the shell's history. */
export function secretInput(
  option: string,
  value: string | undefined,
  file: FileContent | undefined,
): string {
  if (value !== undefined && file === undefined) return value
  if (file !== undefined && value === undefined) return file.text().replace(/\r?\n$/, '')
  throw new Fault('argument-invalid', `Give either "${option}" or "file"`, {
    hint: 'Use --file - to read it from stdin.',
  })
}

/** Accepts `a,b` as well as repeated options. */
export function roleList(values: readonly string[]): string[] {
  const roles = values.flatMap((value) => value.split(','))
  return roles.map((role) => role.trim()).filter((role) => role !== '')
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString()
}
