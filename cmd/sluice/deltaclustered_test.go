package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestACompactionLeavesClusteredFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	createDelta(t, "", `"delta.checkpointInterval":"4","delta.deletedFileRetentionDuration":"interval 0 seconds"`,
		`{"name":"id","type":"long","nullable":true,"metadata":{}}`)
	writeText(t, "mart/_delta_log/00000000000000000001.json",
		`{"protocol":{"minReaderVersion":1,"minWriterVersion":7,"writerFeatures":["clustering","domainMetadata"]}}`+"\n"+
			`{"domainMetadata":{"domain":"delta.clustering","configuration":"{\"clusteringColumns\":[[\"id\"]]}",`+
			`"removed":false}}`+"\n")
	dataFiles := func() []string {
		found, err := filepath.Glob("mart/*.parquet")
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	must(t, appendTo(writeText(t, "in/1.csv", "id\n1\n"))...)
	const commit = "mart/_delta_log/00000000000000000002.json"
	text, err := os.ReadFile(commit)
	if err != nil {
		t.Fatal(err)
	}
	writeText(t, commit, strings.Replace(string(text), `{"add":{`, `{"add":{"clusteringProvider":"liquid",`, 1))
	clustered := dataFiles()[0]
	for _, id := range []string{"2", "3", "4"} { // one of them writes a checkpoint, which must keep the provider
		must(t, appendTo(writeText(t, "in/"+id+".csv", "id\n"+id+"\n"))...)
	}

	wantOutput(t, "another program has clustered", []string{"compact", "mart"})
	must(t, "compact", "mart", "--expire-snapshots", "0s")
	if files := dataFiles(); len(files) != 2 || !slices.Contains(files, clustered) {
		t.Errorf("got the files %v, want %s and one more", files, clustered)
	}
	must(t, "verify", "mart", "in")
}
