package delta

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/version"
)

// newAdd returns the add of a new file without the fields that depend on its version.
func (c *committer) newAdd(ctx context.Context, f *table.NewFile) (a *add, err error) {
	relative, ok := below(c.t.root, f.Location)
	if !ok || !utf8.ValidString(relative) {
		return nil, fmt.Errorf("the new file %q has no path in its directory", f.Location)
	}
	a = &add{logicalFile: logicalFile{Path: spell(relative), Size: &f.Bytes,
		DataChange: new(c.change.Mode != table.Compact)}, Modified: c.t.now(ctx).UnixMilli()}
	if a.Partition, err = c.d.partitionValues(f.Partition); err != nil {
		return nil, err
	}
	a.Stats, err = c.d.writeStats(f)
	return a, err
}

// actions returns the commit of the change as the next version. Each try computes it again, because times, row ids and
// the numbers in txn actions depend on the version. commitInfo is first, as PROTOCOL.md demands if it has the time
// ("Writer Requirements for In-Commit Timestamps").
func (c *committer) actions(ctx context.Context) ([]action, error) {
	if c.replaced == nil {
		if err := c.findReplaced(ctx); err != nil {
			return nil, err
		}
	}
	now := c.t.now(ctx).UnixMilli()
	info, err := c.state.infoAction(ctx, c.d, c.info(now))
	if err != nil {
		return nil, err
	}
	progress, err := c.state.progressActions(c.change, now)
	if err != nil {
		return nil, err
	}
	forms, err := c.formsActions(now)
	if err != nil {
		return nil, err
	}
	rowIDs, err := c.assignRowIDs()
	if err != nil {
		return nil, err
	}
	actions := slices.Concat([]action{info}, c.redefines, progress, forms, rowIDs)
	// Whole files are added and removed. In a version without cdc actions, readers of the change feed take the rows of
	// these files as inserted and deleted ("Reader Requirements for AddCDCFile").
	for _, a := range c.replaced {
		r := &remove{logicalFile: a.logicalFile, Deleted: &now, Extended: new(true), Stats: a.Stats}
		r.DataChange = new(c.change.Mode != table.Compact)
		if r.Partition == nil {
			r.Partition = texts{}
		}
		actions = append(actions, action{Remove: r})
	}
	for _, a := range c.adds {
		actions = append(actions, action{Add: a})
	}
	return actions, nil
}

// The operations in commitInfo, with the names of the reference implementation.
const (
	deleteOperation   = "DELETE"
	mergeOperation    = "MERGE"
	optimizeOperation = "OPTIMIZE"
	restoreOperation  = "RESTORE"
	writeOperation    = "WRITE"
)

// info returns the provenance of the change.
func (c *committer) info(now int64) commitInfo {
	var rows, bytes int64
	for _, f := range c.change.Added {
		rows += f.Rows
		bytes += f.Bytes
	}
	files, removed := strconv.Itoa(len(c.adds)), strconv.Itoa(len(c.replaced))
	info := commitInfo{Timestamp: now, TxnID: c.change.ID, Operation: writeOperation, IsolationLevel: "Serializable",
		Parameters: map[string]string{"mode": "Overwrite"},
		Metrics: map[string]string{"numFiles": files, "numRemovedFiles": removed,
			"numOutputRows": strconv.FormatInt(rows, 10), "numOutputBytes": strconv.FormatInt(bytes, 10)}}
	switch c.change.Mode {
	case table.Compact:
		info.Operation, info.IsolationLevel = optimizeOperation, "SnapshotIsolation"
		info.Parameters = map[string]string{}
		info.Metrics = map[string]string{"numAddedFiles": files, "numRemovedFiles": removed,
			"numAddedBytes": strconv.FormatInt(bytes, 10)}
	case table.Append:
		info.Parameters["mode"], info.BlindAppend = "Append", !c.change.DependsOnRows()
	case table.DeleteRows, table.Upsert:
		c.describeRows(&info)
	}
	if !c.change.Base.New {
		info.ReadVersion = &c.base
	}
	return info
}

// infoAction completes the provenance of the next version.
func (s *state) infoAction(ctx context.Context, d *definition, info commitInfo) (action, error) {
	info.Engine = "Sluice/" + version.Version
	if d.rowID != nil {
		// Rows that are copied keep their ids. The rows that an upsert updates get new ones, which it must state ("Writer
		// Requirements for Row Tracking").
		info.Tags = map[string]string{"delta.rowTracking.preserved": strconv.FormatBool(info.Operation != mergeOperation)}
	}
	if d.timesCommits() {
		// The times must increase even if the clocks of writers differ ("Writer Requirements for In-Commit Timestamps").
		before, err := s.t.readInfo(ctx, s.version)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return action{}, err
		}
		info.Timestamp = max(info.Timestamp, orZero(before.InCommitTimestamp)+1)
		info.InCommitTimestamp = &info.Timestamp
	}
	text, err := json.Marshal(info)
	return action{CommitInfo: text}, err
}

// rowTrackingDomain contains the highest id that a row has ever had.
const rowTrackingDomain = "delta.rowTracking"

// assignRowIDs gives the new files the next row ids and the next version, and returns the action that records the ids.
// No id may be given twice, so they follow the mark of the newest version ("Writer Requirements for Row Tracking").
func (c *committer) assignRowIDs() ([]action, error) {
	if !c.d.assignsRowIDs() || len(c.adds) == 0 {
		return nil, nil
	}
	mark := struct {
		Highest int64 `json:"rowIdHighWaterMark"`
	}{-1}
	if d := c.state.domains[rowTrackingDomain]; d != nil {
		if err := json.Unmarshal([]byte(d.Configuration), &mark); err != nil {
			return nil, c.t.refuse("the domain %s in its log is damaged: %w", rowTrackingDomain, err)
		}
	}
	for i, a := range c.adds {
		a.BaseRowID, a.CommitVersion = new(mark.Highest+1), new(c.state.version+1)
		mark.Highest += c.change.Added[i].Rows
	}
	text, err := json.Marshal(mark)
	return []action{{Domain: &domain{Name: rowTrackingDomain, Configuration: string(text)}}}, err
}
