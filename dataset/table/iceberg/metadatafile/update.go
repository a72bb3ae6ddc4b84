package metadatafile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	mainBranch = "main"
	// defaultLogLength is the number of earlier files that the metadata names if no property limits it.
	defaultLogLength = 100
	// noPartitionField is last-partition-id in a table that has never had a partition field.
	noPartitionField = 999
)

// ErrOutdated reports that another commit, to any branch, has taken the sequence number or the row ids of a snapshot.
var ErrOutdated = errors.New("the table has a newer snapshot")

// editor applies the updates of one commit.
type editor struct {
	root object
	// The updates that make a schema, a spec or an order current refer to the ones that the commit has added.
	schema, spec, order object
	// snapshotMs is the time of the snapshot that the commit has added.
	snapshotMs int64
	removed    map[int64]bool // ids of snapshots
}

// Apply changes the metadata as a REST catalog does for the updates that Sluice sends. previous is the location of the
// file; "" for a new table. The result has the earlier files that the table wants removed after the commit.
func (f *File) Apply(updates []json.RawMessage, previous string, now time.Time) (obsolete []string, err error) {
	if f.root == nil {
		f.root = object{"last-sequence-number": number(0), "last-partition-id": number(noPartitionField)}
	}
	e := &editor{root: f.root, removed: map[int64]bool{}}
	for _, text := range updates {
		u, err := parseObject(text)
		if err == nil {
			err = e.apply(u)
		}
		if err != nil {
			return nil, err
		}
	}
	e.removeSnapshots()
	if previous != "" {
		obsolete = f.logPrevious(previous)
	}
	// Java refuses a table whose times go back by more than a minute, as they would after a writer with a fast clock.
	f.root["last-updated-ms"] = number(max(now.UnixMilli(), e.snapshotMs, numberAt(f.root, "last-updated-ms")))
	return obsolete, nil
}

func (e *editor) apply(u object) error {
	switch action := textAt(u, "action"); action {
	case "assign-uuid":
		e.root["table-uuid"] = u["uuid"]
	case "upgrade-format-version":
		e.root["format-version"] = u["format-version"]
		if numberAt(u, "format-version") >= 3 { // Java's library requires the key, also in a table without rows
			e.root["next-row-id"] = number(numberAt(e.root, "next-row-id"))
		}
	case "set-location":
		e.root["location"] = u["location"]
	case "set-properties":
		maps.Copy(ensureObject(e.root, "properties"), objectAt(u, "updates"))
	case "add-schema":
		e.addSchema(u)
	case "set-current-schema":
		e.root["current-schema-id"] = number(numberAt(e.schema, "schema-id"))
		if e.root["schema"] != nil { // readers of version 1 may know only this one
			e.root["schema"] = e.schema
		}
	case "add-spec":
		e.addSpec(objectAt(u, "spec"))
	case "set-default-spec":
		e.root["default-spec-id"] = number(numberAt(e.spec, "spec-id"))
	case "add-sort-order":
		e.order = objectAt(u, "sort-order")
		appendAt(e.root, "sort-orders", e.order)
	case "set-default-sort-order":
		e.root["default-sort-order-id"] = number(numberAt(e.order, "order-id"))
	case "add-snapshot":
		return e.addSnapshot(objectAt(u, "snapshot"))
	case "set-snapshot-ref":
		e.setRef(u)
	case "remove-snapshot-ref":
		delete(objectAt(e.root, "refs"), textAt(u, "ref-name"))
	case "remove-snapshots":
		for _, id := range listAt(u, "snapshot-ids") {
			e.removed[numberOf(id)] = true
		}
	case "set-statistics":
		e.dropOf("statistics", map[int64]bool{numberAt(u, "snapshot-id"): true})
		appendAt(e.root, "statistics", u["statistics"])
	default:
		return fmt.Errorf("the update %q is unknown to this version of Sluice", action)
	}
	return nil
}

// addSchema keeps the id that the client has chosen. It is free: a new schema needs a higher last-column-id, which the
// requirements of the commit assert.
func (e *editor) addSchema(u object) {
	if only := objectAt(e.root, "schema"); only != nil && len(listAt(e.root, "schemas")) == 0 {
		only["schema-id"] = number(numberAt(only, "schema-id"))
		appendAt(e.root, "schemas", only)
	}
	e.schema = objectAt(u, "schema")
	appendAt(e.root, "schemas", e.schema)
	e.root["last-column-id"] = number(max(numberAt(e.root, "last-column-id"), numberAt(u, "last-column-id")))
}

func (e *editor) addSpec(spec object) {
	e.spec = spec
	appendAt(e.root, "partition-specs", spec)
	for _, field := range listAt(spec, "fields") {
		e.root["last-partition-id"] = number(max(numberAt(e.root, "last-partition-id"), numberAt(field, "field-id")))
	}
}

func (e *editor) addSnapshot(s object) error {
	version := numberAt(e.root, "format-version")
	if version > 1 {
		if numberAt(s, "sequence-number") <= numberAt(e.root, "last-sequence-number") {
			return ErrOutdated
		}
		e.root["last-sequence-number"] = s["sequence-number"]
	}
	if version > 2 {
		first := numberAt(s, "first-row-id")
		if first < numberAt(e.root, "next-row-id") {
			return ErrOutdated
		}
		e.root["next-row-id"] = number(first + numberAt(s, "added-rows"))
	}
	appendAt(e.root, "snapshots", s)
	e.snapshotMs = numberAt(s, "timestamp-ms")
	return nil
}

// setRef points a reference at the snapshot that the commit has added.
func (e *editor) setRef(u object) {
	name := textAt(u, "ref-name")
	delete(u, "action")
	delete(u, "ref-name")
	ensureObject(e.root, "refs")[name] = u
	if name != mainBranch {
		return
	}
	e.root["current-snapshot-id"] = u["snapshot-id"]
	if log := listAt(e.root, "snapshot-log"); len(log) > 0 { // it must stay in order
		e.snapshotMs = max(e.snapshotMs, numberAt(log[len(log)-1], "timestamp-ms"))
	}
	appendAt(e.root, "snapshot-log", object{"snapshot-id": u["snapshot-id"], "timestamp-ms": number(e.snapshotMs)})
}

// removeSnapshots also removes what refers to them. The log of snapshots loses all entries up to the last removed one:
// with a gap, a query for a time in that gap would read the wrong snapshot.
func (e *editor) removeSnapshots() {
	if len(e.removed) == 0 {
		return
	}
	for _, key := range []string{"snapshots", "statistics", "partition-statistics"} {
		e.dropOf(key, e.removed)
	}
	maps.DeleteFunc(objectAt(e.root, "refs"), func(_ string, ref any) bool {
		return e.removed[numberAt(ref, "snapshot-id")]
	})
	log := listAt(e.root, "snapshot-log")
	for i, entry := range slices.Backward(log) {
		if e.removed[numberAt(entry, "snapshot-id")] {
			e.root["snapshot-log"] = log[i+1:]
			break
		}
	}
}

// dropOf removes the elements of a list that belong to some snapshots.
func (e *editor) dropOf(key string, snapshots map[int64]bool) {
	if list := listAt(e.root, key); list != nil {
		e.root[key] = slices.DeleteFunc(list, func(x any) bool { return snapshots[numberAt(x, "snapshot-id")] })
	}
}

// logPrevious adds a file to the log of metadata files, and shortens the log. It returns the files that have left the
// log if the table wants them removed.
func (f *File) logPrevious(location string) (obsolete []string) {
	length, err := strconv.Atoi(f.property("write.metadata.previous-versions-max"))
	if err != nil {
		length = defaultLogLength
	}
	log := append(listAt(f.root, "metadata-log"),
		object{"metadata-file": location, "timestamp-ms": number(numberAt(f.root, "last-updated-ms"))})
	numLeft := max(len(log)-max(length, 1), 0)
	f.root["metadata-log"] = log[numLeft:]
	if !strings.EqualFold(f.property("write.metadata.delete-after-commit.enabled"), "true") {
		return nil
	}
	for _, entry := range log[:numLeft] {
		if o, ok := entry.(object); ok {
			obsolete = append(obsolete, textAt(o, "metadata-file"))
		}
	}
	return obsolete
}
