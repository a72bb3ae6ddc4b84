package main

import (
	"slices"

	"github.com/spf13/cobra"
)

// Other programs have other names for deletes, upserts and keys. These names are not similar to ours, so the search for
// the nearest name does not find them.

const (
	upsertAdvice = "`sluice repartition INPUT --out DIR --mode upsert --unique-by COLUMNS` adds new rows and replaces " +
		"those with the same key"
	dedupeAdvice = "`sluice compact DIR --unique-by COLUMNS` keeps one row of each key"
	deleteAdvice = "`sluice delete DIR --where EXPRESSION` removes rows"
	headAdvice   = "`sluice head FILE` shows the columns, their types and the first rows"
)

// misnamedCommands has the advice for words that are no commands.
var misnamedCommands = map[string]string{
	"upsert": upsertAdvice, "update": upsertAdvice,
	"merge": upsertAdvice + "; `sluice compact DIR` merges small files; `sluice convert INPUT... FILE` combines files " +
		"into one",
	"sort":   "`sluice convert INPUT FILE --sort-within COLUMNS` sorts all rows into one file",
	"diff":   "`sluice verify A B` checks whether two files or datasets have the same rows",
	"sample": "`sluice convert INPUT FILE --limit N` writes the first N rows; " + headAdvice,
	"dedupe": dedupeAdvice, "dedup": dedupeAdvice, "deduplicate": dedupeAdvice, "distinct": dedupeAdvice,
	"unique": dedupeAdvice, "uniq": dedupeAdvice,
	"remove": deleteAdvice, "erase": deleteAdvice, "forget": deleteAdvice, "purge": deleteAdvice,
	"cat": headAdvice, "schema": headAdvice,
	"count": "`sluice status PATH` shows the number of rows in Parquet files and tables",
	"split": "use the command repartition, with -n N for a number of files, or with --partition-by COLUMN",
}

// misnamedFlags has the names of other programs for some flags.
var misnamedFlags = map[string][]string{
	"unique-by": {"primary-key", "pk", "on", "merge-key", "merge-on", "join-cols", "record-key", "unique-key", "unique",
		"dedupe", "dedup", "dedupe-by", "dedup-by", "deduplicate", "drop-duplicates", "distinct", "distinct-on"},
	"newest-by": {"precombine", "precombine-field", "sequence-by", "version-by", "latest-by", "keep-last"},
	"matching":  {"keys", "ids", "using"},
}

// meantFlag returns the flag of a command that other programs call by the given name, or "".
func meantFlag(c *cobra.Command, name string) string {
	if name == "upsert" && c.Flags().Lookup("replace-where") != nil {
		return "--mode upsert --unique-by COLUMNS"
	}
	for flag, others := range misnamedFlags {
		if f := c.Flags().Lookup(flag); f != nil && !f.Hidden && slices.Contains(others, name) {
			return spelling(f)
		}
	}
	return ""
}
