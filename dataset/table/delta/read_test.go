package delta

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestAFileIsItsPathAndItsVector(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""), addOf("a"), addOf("b"), addOf("k=a%252Fb/c+d%20e"))
	f.commit(addOf("a", vectorOf(1)), removeOf("a"))
	f.commit(removeOf("a", vectorOf(1)), addOf("a", vectorOf(2)), `{"future":{"x":1}}`, `{"commitInfo":{"txnId":7}}`)
	f.commit(removeOf("a"), removeOf("b"))
	f.expectFiles("", "a-2", "k=a%2Fb/c+d e")
	f.write("b", "") // without it the version counts as expired
	f.expectFiles("1", "a-1", "b", "k=a%2Fb/c+d e")
	f.commit(addOf("b"), removeOf("k=a%252Fb/c%2Bd%20e")) // Spark keeps a file whose remove has another spelling
	f.expectFiles("", "a-2", "b", "k=a%2Fb/c+d e")

	got := f.read(table.ReadOptions{}).Deletes[0].Vector
	want := &model.DeletionVector{Path: join(f.root, vectorFile), Offset: 100, Bytes: 40, Rows: 2}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("expected the vector %+v, got %+v", want, got)
	}
}

func TestAbsolutePathsAndInlineVectors(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""), addOf("file:/other/a%20b"), addOf("/other/gone"),
		addOf("s3a://bucket/c", `"deletionVector":{"storageType":"i","pathOrInlineDv":"HelloWorld","sizeInBytes":6}`),
		addOf("d", `"deletionVector":{"storageType":"p","pathOrInlineDv":"file:///other/v%25.bin","sizeInBytes":6}`))
	f.commit(removeOf("file:///other/gone"))
	f.expectFiles("", "/other/a b", "s3://bucket/c-0", "d-0")
	deletes := f.read(table.ReadOptions{}).Deletes
	if got := fmt.Sprintf("%x %s", deletes[0].Vector.Inline, deletes[1].Location); got != "864fd26fb559 /other/v%.bin" {
		t.Errorf("expected the six bytes of the inline vector and the decoded path, got %s", got)
	}
}

func TestOnlySelectedFilesAreKept(t *testing.T) {
	from := func(id string) string { return `"stats":` + quoted(`{"minValues":{"id":`+id+`}}`) }
	f := newFixture(t, plainProtocol, plainMetadata(""), addOf("a", from("1"), vectorOf(1)),
		addOf("b", from("2"), vectorOf(2)))
	s := f.read(table.ReadOptions{StatsOf: []string{"id"}, Select: func(*table.Snapshot) (table.Selection, error) {
		return table.Selection{Needs: func(file *table.File) bool { return integerOf(file.Stats[0].Lower) == 2 }}, nil
	}})
	if len(s.Files) != 1 || len(s.Deletes) != 1 || s.Deletes[s.Files[0].Deletes[0]].Rows != 2 {
		t.Errorf("expected the file b with its vector, got %+v and %+v", s.Files, s.Deletes)
	}
}

func TestDamagedLogsAreRefused(t *testing.T) {
	second := "_delta_log/" + versionName(1, commitEnding)
	for name, c := range map[string]struct{ file, content, want string }{
		"cut line":     {second, addOf("b")[:30], "0001.json is damaged in line 1"},
		"empty commit": {second, "", "0001.json is damaged"},
		"no size":      {second, `{"add":{"path":"b"}}`, "0001.json is damaged"},
		"gap":          {"_delta_log/" + versionName(2, commitEnding), addOf("b"), "0001.json is missing"},
		"twice":        {second, addOf("a", vectorOf(1)), "twice"},
		"escape":       {second, addOf("100%"), `"100%"`},
		"vector":       {second, strings.Replace(addOf("b", vectorOf(1)), "^-", "~~", 1), "deletion vector"},
		"checkpoint":   {"_delta_log/" + versionName(0, checkpointEnding), "PAR1", "0000.checkpoint.parquet"},
		"lost line":    {"_delta_log/" + versionName(0, checksumEnding), `{"numFiles":2}`, "0000.crc states 2"},
		"geometry":     {second, metadataOf("", "", column("v", "geometry")), `"geometry"`},
		"narrowed": {second, metadataOf("", "", column("n", "integer",
			`"delta.typeChanges":[{"fromType":"long","toType":"integer"}]`)), "from long to integer"},
		"no physical name": {second, protocolWith(`"columnMapping"`, `"columnMapping"`) + "\n" +
			plainMetadata(`"delta.columnMapping.mode":"name"`), "physicalName"},
		"partition value": {second, metadataOf(`"k"`, "", column("id", "long"), column("k", "date")) + "\n" +
			addOf("a", inPartition(`"2026-02-30"`)), "2026-02-30"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, plainProtocol, plainMetadata(""), addOf("a"))
			f.write(c.file, c.content)
			_, err := f.Read(t.Context(), table.ReadOptions{})
			expectRefusal(t, err, c.want)
		})
	}
	if _, err := newFixture(t).Read(t.Context(), table.ReadOptions{}); !errors.Is(err, table.ErrNoTable) {
		t.Errorf("expected ErrNoTable for an empty directory, got %v", err)
	}
}

func TestSupersededActionsAreNotValidated(t *testing.T) {
	for name, c := range map[string]struct{ flawed, later string }{
		"no schema":    {`{"metaData":{"id":"table","configuration":{}}}`, plainMetadata("")},
		"other type":   {plainMetadata(`"delta.appendOnly":false`), plainMetadata("")},
		"no versions":  {`{"protocol":{}}`, plainProtocol},
		"removed file": {`{"add":{"path":"b"}}`, removeOf("b")},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, plainProtocol, plainMetadata(""), addOf("a"))
			f.commit(c.flawed)
			f.commit(addOf("c"))
			f.commit(c.later)
			f.expectFiles("", "a", "c")
			_, err := f.Read(t.Context(), table.ReadOptions{AsOf: "2", NoFiles: true})
			expectRefusal(t, err, "0001.json is damaged in line 1")
		})
	}
}

func TestOnlyPermittedOperationsAreAccepted(t *testing.T) {
	modes := []table.Mode{"", table.Compact, table.Append, table.Overwrite, table.OverwritePartitions}
	legacy := `{"protocol":{"minReaderVersion":2,"minWriterVersion":6}}`
	with := func(key string) string {
		return metadataOf("", "", column("s", structOf(column("n", "long", quoted(key)+`:"1"`))))
	}
	for _, c := range []struct {
		protocol, metadata string
		permitted          int // number of modes
		want               string
	}{
		{legacy, plainMetadata(`"delta.appendOnly":"false"`), 5, ""},
		{protocolWith(`"variantType","variantShredding"`, `"variantType","variantShredding"`), plainMetadata(""), 5, ""},
		{protocolWith(`"geospatial"`, `"geospatial"`), metadataOf("", "", column("s", structOf(column("v", "geometry")))), 0,
			`"s.v" has the type "geometry" of the feature geospatial`},
		{protocolWith(`"catalogManaged"`, `"catalogManaged"`), plainMetadata(""), 0, "catalogManaged"},
		{`{"protocol":{"minReaderVersion":4,"minWriterVersion":7}}`, plainMetadata(""), 0, "version 4"},
		{`{"protocol":{"minReaderVersion":1,"minWriterVersion":8}}`, plainMetadata(""), 1, "version 8"},
		{protocolWith("", `"clustering","icebergCompatV2"`), plainMetadata(""), 1, "requires icebergCompatV2"},
		{legacy, plainMetadata(`"delta.constraints.positive":"id > 0"`), 2, "id > 0"},
		{legacy, with("delta.invariants"), 2, "invariant"},
		{legacy, with("delta.generationExpression"), 2, "generated"},
		{legacy, with("delta.identity.start"), 2, "identity"},
		{legacy, with("CURRENT_DEFAULT"), 2, "default"},
		{legacy, plainMetadata(`"delta.appendOnly":"TRUE"`), 3, "delta.appendOnly"},
	} {
		f := newFixture(t, c.protocol, c.metadata)
		for i, mode := range modes {
			if _, err := f.Read(t.Context(), table.ReadOptions{Mode: mode}); i < c.permitted {
				f.must(err)
			} else {
				expectRefusal(t, err, c.want)
			}
		}
	}
}

func TestCommitsInS3NeedSafeWriters(t *testing.T) {
	unsafe := Open("s3://bucket/t", &table.Store{FS: vfs.OS}, Options{})
	_, err := unsafe.Read(t.Context(), table.ReadOptions{Mode: table.Compact})
	expectRefusal(t, err, "--assume-safe-writers")
	_, err = unsafe.Define(t.Context(), nil, table.Definition{})
	expectRefusal(t, err, "--assume-safe-writers")
}

func TestAsOfATime(t *testing.T) {
	f := newFixture(t, protocolWith("", `"inCommitTimestamp"`), plainMetadata(""), addOf("a"))
	f.commit(addOf("b"))
	for version := range int64(2) {
		at := testTime.Add(time.Duration(version) * time.Hour)
		f.must(os.Chtimes(f.inLog(versionName(version, commitEnding)), at, at))
	}
	at := func(hours int) string {
		committed := testTime.Add(time.Duration(hours) * time.Hour)
		return fmt.Sprintf(`{"commitInfo":{"inCommitTimestamp":%d}}`, committed.UnixMilli())
	}
	f.commit(at(2), addOf("c"),
		plainMetadata(`"delta.enableInCommitTimestamps":"true","delta.inCommitTimestampEnablementVersion":"2"`))
	f.commit(at(3), addOf("d"))
	f.expectFiles("2026-06-01T12:59:59.999Z", "a")
	f.expectFiles("2026-06-01 13:00:00", "a", "b")
	f.expectFiles("2026-06-01T16:30:00+02:00", "a", "b", "c")
	f.expectFiles("2026-06-02", "a", "b", "c", "d")
	for asOf, want := range map[string]string{"2026-06-01": "no commit", "4": "the newest is 3", "main": "no tags"} {
		_, err := f.Read(t.Context(), table.ReadOptions{AsOf: asOf})
		expectRefusal(t, err, want)
	}
}
