// Finds attachments by their name. The table for that is temporary, and is built on first use.
import type { Attachment } from '../model.ts'
import type { Database } from './database.ts'

// A node's row is inserted without attachments, and is never deleted.
const schema = `
  CREATE TEMP TABLE attachment_names (node INTEGER, name TEXT, PRIMARY KEY (node, name)) WITHOUT ROWID;
  CREATE INDEX temp.attachment_names_by_name ON attachment_names (name);
  INSERT INTO attachment_names
    SELECT nodes.key, file.key FROM nodes, json_each(nodes.attachments) AS file WHERE nodes.attachments <> '{}';
  CREATE TEMP TRIGGER attachments_changed AFTER UPDATE OF attachments ON main.nodes
    WHEN new.attachments <> coalesce(old.attachments, '{}')
  BEGIN
    DELETE FROM attachment_names WHERE node = new.key;
    INSERT INTO attachment_names SELECT new.key, key FROM json_each(new.attachments);
  END`

/** Has one entry for each node that has such an attachment. Only the first call on a connection reads all nodes. */
export function attachmentsNamed(
  database: Database,
  names: readonly string[],
): [name: string, file: Attachment][] {
  // A rollback can remove the table again.
  if (database.value("SELECT 1 FROM sqlite_temp_master WHERE name = 'attachment_names'") === undefined)
    database.atomically(() => database.connection.exec(schema))
  return database
    .column<string>(
      `SELECT json_array(file.key, json(file.value))
       FROM attachment_names AS named CROSS JOIN nodes ON nodes.key = named.node, json_each(nodes.attachments) AS file
       WHERE named.name IN (SELECT value FROM json_each(?)) AND nodes.type IS NOT NULL AND file.key = named.name`,
      JSON.stringify(names),
    )
    .map((json) => JSON.parse(json) as [name: string, file: Attachment])
}
