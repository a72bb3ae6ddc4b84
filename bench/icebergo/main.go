// Command icebergo compacts a table with iceberg-go and its defaults, as a peer in bench/tables.py. It makes the calls
// of that project's `iceberg compact run`, but does not link its drivers for other catalogs and stores.
//
//	icebergo CATALOG-URI NAMESPACE.TABLE
package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/apache/iceberg-go/catalog/rest"
	"github.com/apache/iceberg-go/table"
	"github.com/apache/iceberg-go/table/compaction"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: icebergo CATALOG-URI NAMESPACE.TABLE")
		os.Exit(2)
	}
	if err := compact(context.Background(), os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "icebergo:", err)
		os.Exit(1)
	}
}

func compact(ctx context.Context, uri, name string) error {
	catalog, err := rest.NewCatalog(ctx, "bench", uri)
	if err != nil {
		return err
	}
	t, err := catalog.LoadTable(ctx, strings.Split(name, "."))
	if err != nil {
		return err
	}
	plan, err := compaction.Analyze(ctx, t, compaction.DefaultConfig())
	if err != nil {
		return err
	}
	var groups []table.CompactionTaskGroup
	rewritten := map[string]struct{}{}
	for _, g := range plan.Groups {
		groups = append(groups,
			table.CompactionTaskGroup{PartitionKey: g.PartitionKey, Tasks: g.Tasks, TotalSizeBytes: g.TotalSizeBytes})
		for _, task := range g.Tasks {
			rewritten[task.File.FilePath()] = struct{}{}
		}
	}
	files, err := t.FS(ctx)
	if err != nil {
		return err
	}
	dead, err := compaction.CollectDeadEqualityDeletesWithSpecs(ctx, files, t.Metadata(), t.CurrentSnapshot(), rewritten)
	if err != nil {
		return err
	}
	tx := t.NewTransaction()
	_, err = tx.RewriteDataFiles(ctx, groups, table.RewriteDataFilesOptions{ExtraDeleteFilesToRemove: dead})
	if err != nil {
		return err
	}
	_, err = tx.Commit(ctx)
	return err
}
