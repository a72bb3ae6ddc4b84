package metadatafile

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

const (
	threeSnapshots = `{"format-version": 2, "last-sequence-number": 3, "last-updated-ms": 30,
		"snapshots": [{"snapshot-id": 1}, {"snapshot-id": 2}, {"snapshot-id": 3}],
		"refs": {"main": {"snapshot-id": 3}, "old": {"snapshot-id": 2}},
		"statistics": [{"snapshot-id": 2}], "partition-statistics": [{"snapshot-id": 2}, {"snapshot-id": 3}],
		"snapshot-log": [{"snapshot-id": 1, "timestamp-ms": 10}, {"snapshot-id": 2, "timestamp-ms": 20},
			{"snapshot-id": 3, "timestamp-ms": 30}],
		"of-a-later-version": {"id": 9223372036854775807, "share": 0.10}}`
	addFourth = `{"action": "add-snapshot",
		"snapshot": {"snapshot-id": 9007199254740993, "sequence-number": 4, "timestamp-ms": 25}}`
	moveMain = `{"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": 9007199254740993}`
)

func apply(t *testing.T, metadata string, updates ...string) (f *File, obsolete []string, err error) {
	t.Helper()
	if f, err = Parse([]byte(metadata)); err != nil {
		t.Fatal(err)
	}
	var texts []json.RawMessage
	for _, u := range updates {
		texts = append(texts, []byte(u))
	}
	obsolete, err = f.Apply(texts, "previous", time.UnixMilli(5))
	return f, obsolete, err
}

func TestUpdates(t *testing.T) {
	for name, c := range map[string]struct {
		metadata string
		updates  []string
		want     map[string]string
	}{
		"a snapshot from a slow clock": {threeSnapshots, []string{addFourth, moveMain}, map[string]string{
			"current-snapshot-id": "9007199254740993", "last-sequence-number": "4", "last-updated-ms": "30",
			"refs":               `{"main":{"snapshot-id":9007199254740993,"type":"branch"},"old":{"snapshot-id":2}}`,
			"metadata-log":       `[{"metadata-file":"previous","timestamp-ms":30}]`,
			"of-a-later-version": `{"id":9223372036854775807,"share":0.10}`,
		}},
		"an expiry leaves no gap in the log": {threeSnapshots, []string{
			`{"action": "set-statistics", "snapshot-id": 3, "statistics": {"snapshot-id": 3}}`,
			`{"action": "remove-snapshots", "snapshot-ids": [2]}`,
		}, map[string]string{
			"snapshots": `[{"snapshot-id":1},{"snapshot-id":3}]`, "refs": `{"main":{"snapshot-id":3}}`,
			"snapshot-log": `[{"snapshot-id":3,"timestamp-ms":30}]`, "statistics": `[{"snapshot-id":3}]`,
			"partition-statistics": `[{"snapshot-id":3}]`,
		}},
		"row ids": {`{"format-version": 3, "next-row-id": 7}`, []string{
			`{"action": "add-snapshot", "snapshot": {"sequence-number": 1, "first-row-id": 7, "added-rows": 5}}`,
		}, map[string]string{"next-row-id": "12"}},
		"a column in a table with only one schema": {`{"format-version": 1, "schema": {"fields": []}}`, []string{
			`{"action": "add-schema", "schema": {"schema-id": 1}, "last-column-id": 4}`,
			`{"action": "set-current-schema", "schema-id": -1}`,
		}, map[string]string{
			"schemas": `[{"fields":[],"schema-id":0},{"schema-id":1}]`, "schema": `{"schema-id":1}`,
			"current-schema-id": "1", "last-column-id": "4",
		}},
	} {
		f, _, err := apply(t, c.metadata, c.updates...)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for key, want := range c.want {
			if got, _ := json.Marshal(f.root[key]); string(got) != want {
				t.Errorf("%s: %s is %s, want %s", name, key, got, want)
			}
		}
	}
}

func TestRefusedUpdates(t *testing.T) {
	for _, metadata := range []string{
		`{"format-version": 2, "last-sequence-number": 4}`, `{"format-version": 3, "next-row-id": 1}`,
	} {
		if _, _, err := apply(t, metadata, addFourth); !errors.Is(err, ErrOutdated) {
			t.Errorf("%s: got %v, want %v", metadata, err, ErrOutdated)
		}
	}
	if _, _, err := apply(t, threeSnapshots, `{"action": "other"}`); err == nil {
		t.Error("an unknown update was ignored")
	}
}

func TestTheLogOfFilesKeepsItsLimit(t *testing.T) {
	for removes, want := range map[bool]string{true: "[a b]", false: "[]"} {
		f, obsolete, err := apply(t, fmt.Sprintf(`{"properties": {"write.metadata.previous-versions-max": "2",
			"write.metadata.delete-after-commit.enabled": "%v"},
			"metadata-log": [{"metadata-file": "a"}, {"metadata-file": "b"}, {"metadata-file": "c"}]}`, removes))
		log := fmt.Sprint(f.root["metadata-log"])
		const lastTwo = "[map[metadata-file:c] map[metadata-file:previous"
		if err != nil || fmt.Sprint(obsolete) != want || !strings.HasPrefix(log, lastTwo) {
			t.Errorf("got the log %s, and %v, %v, want c and previous, and %s", log, obsolete, err, want)
		}
	}
}

func TestACompressedFile(t *testing.T) {
	const text = `{"properties":{"write.metadata.compression-codec":"GZIP"}}`
	f, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	name := f.NextName("s3://a/00009-x.metadata.json")
	if !regexp.MustCompile(`^00010-.*\.gz\.metadata\.json$`).MatchString(name) {
		t.Errorf("got the name %s, want version 10 with gzip", name)
	}
	content, errWrite := f.Content()
	got, errRead := Text(content)
	if err := errors.Join(errWrite, errRead); err != nil || string(got) != text || string(content) == text {
		t.Errorf("got %s from %q, %v, want %s", got, content, err, text)
	}
	if _, err := Text(content[:len(content)-1]); err == nil {
		t.Error("a cut file was accepted")
	}
}
