package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestAnEmptyReplaceWhereIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "a.csv", "id,day\n1,1\n")
	writeFile(t, "job.yaml", "input: [a.csv]\nreplace_where: ''\n")
	for _, args := range [][]string{
		{"repartition", "a.csv", "--replace-where", ""},
		{"plan", "a.csv", "--replace-where", " "},
		{"query", "from a", "--input", "a=a.csv", "--replace-where", ""},
		{"run", "-f", "job.yaml"},
	} {
		r := sluice(t, append(args, "--out", "mart", "--partition-by", "day", "--mode", "overwrite")...)
		if r.code != exitUsage || !strings.Contains(r.stderr, emptyConditions["replace_where"]) {
			t.Errorf("%q: exit code %d and %q, want a refusal", args, r.code, r.stderr)
		}
	}
}

func TestAnOverwriteNamesAFileThatIsNoData(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, inPlace("repartition", writeFile(t, "a.csv", "id\n1\n"))...)
	for _, name := range []string{"config.yaml", "model.pkl", ".env", "._SUCCESS.crc", "000000_0", "README.md"} {
		writeFile(t, "mart/day=1/"+name, "text")
	}
	for _, verb := range []string{"plan", "repartition"} {
		wantOutput(t, `3 files without the name of a data file, such as "day=1/.env"`, inPlace(verb, "a.csv"))
	}
}

func TestTheChecksumOfSparkKeepsNoEmptiedPartition(t *testing.T) {
	s := newScene(t, "", "")
	s.write("a.csv", "id,user\n1,ada\n2,bob\n")
	s.must("repartition a.csv --out mart --partition-by user")
	s.write("mart/user=ada/."+filepath.Base(s.files("mart/user=ada")[0])+".crc", "sum")
	s.wantSaid(s.must("delete mart --where id=1"), "keep a hash", true)
	if _, err := os.Stat("mart/user=ada"); err == nil {
		t.Error("the directory still names the deleted user")
	}
}

func TestAReceiptHasOneNumberOfRemovedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	job := inPlace("repartition", writeFile(t, "a.csv", "id\n1\n"))
	must(t, job...)
	writeFile(t, "mart/.part-0.parquet.crc", "sum")
	if out := must(t, job...); !strings.Contains(out, "1 old file replaced") || !strings.Contains(out, "1 row in 1 file") {
		t.Errorf("got %s, want one file in both lines", out)
	}
}

func TestAnOverwriteInPlaceNamesTheColumnsThatItDrops(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for _, format := range []string{"parquet", "csv", "ndjson"} {
		t.Chdir(t.TempDir())
		writeFile(t, "a.csv", "id,day,price\n1,2,3\n")
		must(t, "repartition", "a.csv", "--partition-by", "day", "--format", format, "--out", "mart")
		job := inPlace("repartition", "mart", "--select", "id")
		wantOutput(t, "no longer has day, price", inPlace("plan", "mart", "--select", "id"))
		wantOutput(t, "no longer has day, price", job)
		if out := must(t, job...); strings.Contains(out, "--select drops") {
			t.Errorf("%s: a job that selects all columns prints %s", format, out)
		}
	}
}
