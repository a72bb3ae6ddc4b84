package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestTextGivesNoValueASecondDirectory(t *testing.T) {
	testpart.Only(t, "guards")
	for _, c := range []struct{ stored, given, typ string }{
		{"True", "true", "boolean"}, {"01", "1", "bigint"}, {"1.50", "1.5", "decimal(38,2)"},
	} {
		for job, rows := range map[string][]string{
			"repartition new.csv --mode append":                  {"old", "new"},
			"repartition new.csv --mode append --unique-by id,k": {"old"},
			"repartition new.csv --mode upsert --unique-by id,k": {"new"},
			"repartition new.csv --mode overwrite_partitions":    {"new"},
		} {
			s := newResultScene(t)
			s.parquet("mart/k="+c.stored+"/part-0.parquet", "SELECT 1::BIGINT AS id, 'old' AS v")
			s.write("new.csv", "id,v,k\n1,new,"+c.given+"\n")
			r := s.refused(job+" --out mart", exitUsage, c.stored)
			s.wantSaid(r, "k="+c.typ, !strings.HasSuffix(job, "overwrite_partitions"))
			s.must(job + " --out mart --type 'k=" + c.typ + "'")
			s.wantRows("SELECT v FROM 'mart/*/*.parquet'", rows...)
			if dirs := s.dirs("mart"); len(dirs) != 1 {
				t.Errorf("%s: got the directories %q, want one", job, dirs)
			}
		}
	}

	s := newResultScene(t)
	s.parquet("mart/k=01/part-0.parquet", "SELECT 1::BIGINT AS id")
	s.write("new.csv", "id,k\n2,1\n")
	s.refused(`query "select id, k::VARCHAR as k from n" --input n=new.csv --mode append --out mart`, exitUsage, `"01"`)
	s.must("repartition new.csv --mode append --out mart --type k=string")
	s.wantDirs("mart", "k=01", "k=1")

	s.parquet("codes/k=01/part-0.parquet", "SELECT 1::BIGINT AS id")
	s.write("new.csv", "id,k\n2,01\n3,02\n4,10\n")
	s.must("repartition new.csv --mode append --out codes")
	s.wantDirs("codes", "k=01", "k=02", "k=10")
}
