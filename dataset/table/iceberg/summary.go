package iceberg

import (
	"slices"
	"strconv"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/version"
)

// measure is a quantity in the summary of a snapshot, by the names of its properties.
type measure struct{ added, removed, total string }

// The measures of the specification. Those without a total count only the change.
var (
	dataFiles     = measure{"added-data-files", "deleted-data-files", "total-data-files"}
	records       = measure{"added-records", "deleted-records", "total-records"}
	filesSize     = measure{"added-files-size", "removed-files-size", "total-files-size"}
	deleteFiles   = measure{removed: "removed-delete-files", total: "total-delete-files"}
	positions     = measure{removed: "removed-position-deletes", total: "total-position-deletes"}
	deletedKeys   = measure{removed: "removed-equality-deletes", total: "total-equality-deletes"}
	positionFiles = measure{removed: "removed-position-delete-files"}
	equalityFiles = measure{removed: "removed-equality-delete-files"}
	vectors       = measure{removed: "removed-dvs"}
)

func measureAll(entries []*entry) map[measure]int64 {
	sums := map[measure]int64{}
	for _, e := range entries {
		size := e.bytes
		rows, kind := positions, positionFiles
		switch {
		case e.isData():
			rows, kind = records, dataFiles
		case e.isVector():
			size, kind = e.length, vectors
		case e.content == ice.EntryContentEqDeletes:
			rows, kind = deletedKeys, equalityFiles
		}
		sums[filesSize] += size
		sums[rows] += e.rows
		sums[kind]++
		if !e.isData() {
			sums[deleteFiles]++
		}
	}
	return sums
}

// summarize returns the summary of a new snapshot. A total is left out if the parent lacks it.
func summarize(change *table.Change, parent *snapshot, added, removed []*entry) ice.Properties {
	s := ice.Properties{
		operationKey: opOverwrite, "engine-name": "sluice", "engine-version": version.Version, "sluice.job-id": change.ID,
	}
	switch {
	case change.Mode == table.Compact:
		s[operationKey] = opReplace
	case change.Mode.ChangesRows():
		s[operationKey] = operationOfRows(added, removed)
	case change.Mode == table.Append || parent == nil:
		s[operationKey] = opAppend
	case change.Mode == table.OverwritePartitions && change.Condition == nil:
		s["replace-partitions"] = "true"
	}
	plus, minus := measureAll(added), measureAll(removed)
	for _, m := range []measure{
		dataFiles, records, filesSize, deleteFiles, positions, deletedKeys, positionFiles, equalityFiles, vectors,
	} {
		if plus[m] > 0 {
			s[m.added] = strconv.FormatInt(plus[m], 10)
		}
		if minus[m] > 0 {
			s[m.removed] = strconv.FormatInt(minus[m], 10)
		}
		var before int64
		if parent != nil {
			before = summaryOf(parent).GetInt64(m.total, -1)
		}
		if total := before + plus[m] - minus[m]; m.total != "" && before >= 0 && total >= 0 {
			s[m.total] = strconv.FormatInt(total, 10)
		}
	}
	partitions := map[string]bool{}
	for _, e := range slices.Concat(added, removed) {
		partitions[e.partition] = true
	}
	s["changed-partition-count"] = strconv.Itoa(len(partitions))
	return s
}
