package main

import (
	"fmt"
	"os"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestACompactionKeepsSubsetsApart(t *testing.T) {
	testpart.Only(t, "gate")
	for _, options := range []string{"", " --unify --execution staged", " --cluster-by id"} {
		s := newScene(t, "", "")
		for i, name := range []string{"train-00000-of-00002", "train-00001-of-00002", "test-0", "test-1",
			"validation-00000-of-00001", "part-0", "part-1"} {
			s.asParquet("data/"+name+".parquet", fmt.Sprintf("id\n%d\n", i))
		}
		s.wantWarning("compact data"+options, "names are lost", false)
		s.wantIDs(s.onlyFile("data/train-00000-of-00001*"), "0", "1")
		s.wantIDs(s.onlyFile("data/test-*"), "2", "3")
		s.wantIDs(s.onlyFile("data/validation-*"), "4")
		s.wantIDs(s.onlyFile("data/part-*"), "5", "6")

		s.check(os.Remove(s.onlyFile("data/validation-*")))
		s.asParquet("data/test-2.parquet", "id\n7\n")
		s.must("keep data --compact-after 0s")
		s.wantIDs(s.onlyFile("data/test-*"), "2", "3", "7")
	}
}

func TestACompactionRemovesTheMadeUpPartition(t *testing.T) {
	testpart.Only(t, "gate")
	for _, job := range []string{"compact mart", "keep mart"} {
		s := newScene(t, "", "")
		s.write("a.csv", "id,shop\n1,north\n")
		s.must("repartition a.csv --out mart --partition-by shop")
		s.must("delete mart --where 'id = 1'")
		s.check(os.Mkdir("mart/shop=west", 0o755))
		s.must("convert a.csv mart/shop=west/none.parquet --select id --where 'id < 0'")
		s.must(job)
		s.asParquet("mart/shop=south/a.parquet", "id\n2\n")
		s.must(job + " --dry-run")
		s.onlyFile("mart/shop=empty/empty-*")

		s.wantSaid(s.must(job), "shop=empty/empty-", true)
		if _, err := os.Stat("mart/shop=empty"); err == nil {
			t.Errorf("%s leaves the made-up partition", job)
		}
		s.wantIDs("mart", "2")
		s.wantSaid(s.must(job), "shop=empty", false)
	}
}

func TestACompactionWarnsIfAnotherSubsetLosesItsName(t *testing.T) {
	s := newScene(t, "", "")
	for i, name := range []string{"train-0", "train-1", "dev-0", "dev-1"} {
		s.asParquet("data/"+name+".parquet", fmt.Sprintf("id\n%d\n", i))
	}
	s.wantWarning("compact data", "such as dev-0.parquet, are merged", true)
}
