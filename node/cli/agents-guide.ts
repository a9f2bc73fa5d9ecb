// The AGENTS.md of a new project.

export const agentsGuide = `# Working on this Troupe app

The manual for the installed version is in \`node_modules/troupe/docs/\`. Begin at its \`README.md\`, and read \`build/releases.md\` before a release. Run \`npm run check\` and \`npm test\` after each change.

These rules are easy to break:

- An entity's handler is all or nothing. Throw a \`Fault\` to refuse a message. Any other error is a bug.
- Ask other entities before the handler's first change. To act after it, use \`tell\` with \`reliable: true\`, or a workflow.
- Keep plain data in states and payloads: no functions or class instances. Module variables are not shared between threads or nodes.
- Give each message that clients may send a schema in \`accepts\`, and a rule in \`access\`. Never take the user's id from a payload.
- A \`view\` is sent to clients, so leave secrets out of it.
- \`node.entity\` skips all access rules and schemas. Server code that acts for a user takes \`fetchClient\` or \`readerFor\`.
- A request whose outcome is unknown may have taken effect. Repeat it only with \`retry\` or an idempotency key.
- A workflow's function is replayed. Put calls, time and randomness into its steps.
- Stored data outlives the code. When you rename or reshape a field, raise \`version\`, add \`upgrade\`, and run \`troupe check\`.
`
