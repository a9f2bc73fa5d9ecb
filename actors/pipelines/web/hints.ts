// Hints are written for the command line. On the pages, they name the button that does the same.
const buttons: readonly (readonly [command: string, button: string])[] = [
  ['use "pipeline rerun --accept"', 'choose "Accept this run"'],
  ['Rerun it without --accept', 'Choose "Rerun unfinished tasks"'],
  ['with "pipeline rows --rejected"', 'under "Tasks and their rows"'],
  ['"pipeline reset"', '"Read everything again" on the Triggers tab'],
  ['"pipeline verify"', '"Verify"'],
  ['"pipeline restore"', '"Restore"'],
  ['"pipeline upload"', '"Upload" on the Connectors page'],
  ['"pipeline file list"', 'the files on the Connectors page'],
  ['"pipeline runs"', 'the History tab'],
  ['"pipeline versions"', 'the Versions tab'],
  ['"pipeline project create"', '"New project"'],
  ['"pipeline save" or, without a server, run its file first', '"New pipeline"'],
  ['"connector save"', '"Add connection" on the Connectors page'],
  ['; "troupe pipeline schema" lists its keys', ''],
  [' (--footer-rows)', ''],
  [' (--decimal)', ''],
  [' (--date-order)', ''],
  [' (--encoding)', ''],
]

export function forPage(text: string): string {
  return buttons.reduce((rest, [command, button]) => rest.replaceAll(command, button), text)
}
