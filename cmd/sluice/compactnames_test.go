package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/uuid"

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
		s.quietly("compact data" + options)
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

// namedFiles writes a file with one row for each name, in which U stands for a new UUID.
func (s *scene) namedFiles(dir, names string) {
	for i, name := range strings.Fields(names) {
		s.asParquet(dir+"/"+strings.Replace(name, "U", uuid.NewString(), 1)+".parquet", fmt.Sprintf("id\n%d\n", i))
	}
}

func TestACompactionLeavesNamesThatAreData(t *testing.T) {
	testpart.Only(t, "gate")
	for names, option := range map[string]string{
		"ACME BOLT": "--drop-file-names", "2026-03-01 2026-03-02": "--drop-file-names", "eu-U us-U": "--drop-file-names",
		"600519 000858": "--drop-file-names", "batch_1 batch_7": "--drop-file-names",
		"000000_0 000001_0": "--file-buckets ignore",
	} {
		s := newScene(t, "", "")
		s.namedFiles("data/k=1", names)
		s.namedFiles("data/k=2", "part-0 part-1")
		before := s.files("data/k=1")
		s.wantSaid(s.must("compact data --dry-run"), option, true)
		for range 2 {
			s.refused("compact data", exitFilesWait, option)
			s.wantLines(names, s.files("data/k=1"), before)
			s.onlyFile("data/k=2/*.parquet")
		}
		s.quietly("compact data " + option)
		s.wantIDs(s.onlyFile("data/k=1/*.parquet"), "0", "1")
	}
}

func TestACompactionMergesTheNamesOfWritersQuietly(t *testing.T) {
	testpart.Only(t, "gate")
	for _, names := range []string{
		"part-00000-U-c000.snappy part-00001-U-c000.snappy", "000000_0 000000_0_copy_1 000000_0_copy_2",
		"20260302_101500_00012_abcde_U 20260303_000000_00013_abcde_U", "data_0 data_3", "part-0 U-0", "00000000 00000001",
		"part-U-0 part-U-1", "orders+0+0000000000 orders+1+0000002026", "part-0001 part-0002", "1 2 3",
		"cpu-2026-08-26-1787702400 cpu-2026-08-27-1787788800",
		"events-0007 events-0008", "clicks-1-2026-03-02-00-00-00-U clicks-1-2026-03-03-10-15-00-U part-0",
	} {
		s := newScene(t, "", "")
		s.namedFiles("data", names)
		s.quietly("compact data")
		s.onlyFile("data/*.parquet")
	}
}

func TestNamesDoNotWaitIfNothingWouldBeMerged(t *testing.T) {
	s := newScene(t, "", "")
	s.asParquet("data/customers.parquet", "id,name\n1,a\n")
	s.asParquet("data/orders.parquet", "id,price\n1,2\n")
	s.asParquet("data/day=1/ACME.parquet", "id\n1\n")
	s.wantSaid(s.must("compact data"), "--drop-file-names", false)
}

func TestANewTypeMergesNoFilesWhoseNamesAreData(t *testing.T) {
	testpart.Only(t, "gate")
	const widen = "repartition more.csv --mode append --widen --out "
	s := newScene(t, "", "")
	s.write("more.csv", "id\n2.5\n")
	s.namedFiles("shares", "ACME BOLT")
	s.refusedEarly(widen+"shares", "ACME.parquet and BOLT.parquet", "--mode overwrite")
	s.must("repartition shares --out shares --mode overwrite --type id=double")
	s.wantIDs("shares/BOLT.parquet", "1.0")
	s.namedFiles("export", "export part-0 part-1")
	for _, out := range []string{"shares", "export"} {
		s.must(widen + out)
	}
	s.wantIDs("shares", "0.0", "1.0", "2.5")
}
