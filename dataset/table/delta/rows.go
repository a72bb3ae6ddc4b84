package delta

import (
	"context"
	"slices"
	"strconv"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/prune"
	"github.com/sluice-engine/sluice/internal/lists"
)

// This file has the rules for a change that depends on single rows: a delete, an upsert, or an append of unique keys.
// Such a change is committed as a whole or not at all.

// keyTest finds the files of other writers that may have a key of the change.
type keyTest struct {
	columns []table.Field // whose statistics needs uses
	needs   func(*table.File) bool
}

// prepareRows refuses a change that the table does not permit, and prepares the search for its conflicts.
func (c *committer) prepareRows() error {
	if c.d.hasChangeFeed() && slices.ContainsFunc(c.change.Added, func(f table.NewFile) bool { return f.Rewritten }) {
		return c.t.refuse("it has a change feed (%s), whose readers would get the remaining rows of a rewritten file as "+
			"deleted and inserted; change these rows with a program such as Spark", changeFeedProperty)
	}
	for _, w := range c.change.Watched {
		c.scope[w.Location] = true
	}
	if c.change.Keys == nil {
		return nil
	}
	names, selection, err := prune.Keys(c.t.snapshot(c.d, c.change.Base), c.change.Keys)
	c.keys = &keyTest{columns: c.d.columnsNamed(names), needs: selection.Needs}
	return err
}

// checkRows returns the conflict of the change with an add or a remove of another writer.
func (c *committer) checkRows(version int64, a *action) error {
	f := a.file()
	location, err := locate(c.t.root, f.Path)
	switch {
	case err != nil:
		return c.t.refuse("its log is damaged: %w", err)
	case c.scope[location]:
		// dataChange makes no difference: after a compaction, the rows are in a file that the change does not watch.
		return c.t.conflict("version %d has removed or changed %s", version, f.Path)
	case c.keys == nil || a.Add == nil || !f.changesData():
		// Without dataChange, the rows are those of removed files ("Add File and Remove File"). These had no key of the
		// change, or their removal or addition is a conflict.
		return nil
	case a.flaw != nil:
		return c.t.conflict("version %d has added %s, which may have keys of the job", version, f.Path)
	}
	file, err := c.t.dataFile(a.Add, c.partitions)
	if err != nil {
		return c.t.refuse("its log is damaged: %w", err)
	}
	if c.partitions.local[file.Partition.Key] != nil {
		file.Partition = table.Partition{Spec: unknown} // that writer may have another time zone
	}
	file.Stats = c.d.readStats(a.Add, file.Rows, c.keys.columns)
	if c.keys.needs(&file) {
		return c.t.conflict("version %d has added %s, which may have keys of the job", version, f.Path)
	}
	return nil
}

// findRemoved is findReplaced for a change that depends on rows. It requires that the table has the removed and the
// watched files with the deletion vectors that the job has applied.
func (c *committer) findRemoved(ctx context.Context) error {
	if len(c.scope) == 0 {
		return nil
	}
	tokens := map[string]string{} // of the files that were not found yet
	for _, r := range slices.Concat(c.change.Removed, c.change.Watched) {
		tokens[r.Location] = r.Token
	}
	removed := lists.Set(lists.Of(c.change.Removed, func(r table.Removed) string { return r.Location }))
	var local []localFile
	err := c.state.eachLive(ctx, func(a *add) error {
		location, err := locate(c.t.root, a.Path)
		if err != nil {
			return c.t.refuse("its log is damaged: %w", err)
		}
		if !c.scope[location] {
			return nil
		}
		if token, expected := tokens[location]; !expected || token != a.Vector.id() {
			return c.t.conflict("%s has other deleted rows", a.Path)
		}
		delete(tokens, location)
		if removed[location] {
			a.Stats = rowsOnly(rowsOf(a)) // bounds could be values of the deleted rows
			c.replaced = append(c.replaced, a)
			local, err = c.appendLocal(local, a)
		}
		return err
	})
	if err != nil {
		return err
	}
	if len(tokens) > 0 {
		return c.t.conflict("it no longer has all files that the job has read")
	}
	return c.recordWriters(ctx, local)
}

// describeRows completes the provenance of DeleteRows and Upsert. It has no predicate, which could contain the values
// that a user wants to remove.
func (c *committer) describeRows(info *commitInfo) {
	var rows, copied, bytes int64
	for _, f := range c.change.Added {
		rows += f.Rows
		bytes += f.Bytes
		if f.Rewritten {
			copied += f.Rows
		}
	}
	text := func(n int64) string { return strconv.FormatInt(n, 10) }
	added, removed := strconv.Itoa(len(c.adds)), strconv.Itoa(len(c.replaced))
	info.Parameters = map[string]string{}
	if c.change.Mode == table.Upsert {
		info.Operation = mergeOperation
		info.Metrics = map[string]string{"numTargetFilesAdded": added, "numTargetFilesRemoved": removed,
			"numTargetBytesAdded": text(bytes), "numTargetRowsCopied": text(copied), "numOutputRows": text(rows)}
		return
	}
	// Rows that were appended meanwhile stay, as if they had arrived after the delete.
	info.Operation, info.IsolationLevel = deleteOperation, "WriteSerializable"
	info.Metrics = map[string]string{"numAddedFiles": added, "numRemovedFiles": removed, "numAddedBytes": text(bytes),
		"numCopiedRows": text(copied)}
}
