package main

import "testing"

// Avro files with one schema share its declarations within a process, so a job must not rename them in place.
func TestARenameOfAvroColumnsConcernsOnlyItsJob(t *testing.T) {
	s := newScene(t, "", "")
	for id, path := range []string{"in/1.avro", "in/2.avro"} {
		s.avro(path, int64(id), "settled", debeziumMillis, avroLong(mayMillis))
	}
	s.must("convert in renamed.csv --select 'id, settled as paid' --type paid=timestamp")
	s.wantIn(s.must("head renamed.csv"), "2024-05-01", true)
	s.must("convert in same.csv --type settled=timestamp")
	s.wantIn(s.must("head same.csv"), "2024-05-01", true)
}
