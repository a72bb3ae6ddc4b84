package model

import (
	"encoding/json"
	"reflect"
	"testing"
)

// TestPathsInJSON writes paths as the released versions do, and keeps those that are not UTF-8.
func TestPathsInJSON(t *testing.T) {
	for _, c := range []struct {
		value any
		want  string
	}{
		{&SplitChunk{Path: "/in/<é>", RelPath: "<é>", RowGroups: []int{1}, Rows: 2},
			`{"path":"/in/\u003cé\u003e","rel_path":"\u003cé\u003e","file_size":0,"mod_time":0,"row_groups":[1],"rows":2,"bytes":0}`},
		{&SplitChunk{Path: "/in/caf\xe9", RelPath: "caf\xe9"},
			`{"path":"\u00002f696e2f636166e9","rel_path":"\u0000636166e9","file_size":0,"mod_time":0,"row_groups":null,"rows":0,"bytes":0}`},
		{&StagedFile{Staged: "/\xff/a.tmp", Final: "a", Rows: 1},
			`{"staged":"\u00002fff2f612e746d70","final":"a","rows":1,"bytes":0}`},
		{&ManifestRef{Path: "/\xff", Bytes: 1, CRC: 2}, `{"path":"\u00002fff","bytes":1,"crc":2}`},
		{&ManifestRef{Path: "/a"}, `{"path":"/a","bytes":0,"crc":0}`},
		{&JobConf{Out: "/\xff", StagingDir: "/\xff/s"}, ""},
	} {
		got, err := json.Marshal(c.value)
		if err != nil || (c.want != "" && string(got) != c.want) {
			t.Errorf("got %s, %v, want %s", got, err, c.want)
		}
		again := reflect.New(reflect.TypeOf(c.value).Elem()).Interface()
		if err := json.Unmarshal(got, again); err != nil || !reflect.DeepEqual(again, c.value) {
			t.Errorf("got %+v, %v, want %+v", again, err, c.value)
		}
	}
}
