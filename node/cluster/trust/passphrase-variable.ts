// The environment variable for the passphrase of a key folder.

/** Names the passphrase file. The passphrase itself is never read from the environment. */
export const passphraseVariable = 'TROUPE_PASSPHRASE_FILE'
