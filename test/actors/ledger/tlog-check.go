// Checks the ledger proofs on stdin with Go's tlog package, and prints one result for each.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	"golang.org/x/mod/sumdb/tlog"
)

func main() {
	var cases []struct {
		Leaf                 string
		Index, Size, OldSize int64
		Root, OldRoot        tlog.Hash
		Proof                []tlog.Hash
	}
	if err := json.NewDecoder(os.Stdin).Decode(&cases); err != nil {
		panic(err)
	}
	for _, c := range cases {
		if c.OldSize > 0 {
			fmt.Println(tlog.CheckTree(c.Proof, c.Size, c.Root, c.OldSize, c.OldRoot) == nil)
		} else {
			fmt.Println(tlog.CheckRecord(c.Proof, c.Size, c.Root, c.Index, tlog.RecordHash([]byte(c.Leaf))) == nil)
		}
	}
}
