package main

import (
	"compress/gzip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
)

const upsertFeed = "repartition landing --out mart --new --settle 0 --mode upsert --unique-by id"

func TestAnUpsertReadsAPriceThatReturns(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	const ten, first = "id,price\n1,10\n", "landing/05/1.csv"
	for name, c := range map[string]struct {
		third, flags   string
		gone, sameTime bool // about the first file
		want           string
	}{
		"new name":           {third: "05/3.csv", want: "10"},
		"original deleted":   {third: "05/3.csv", gone: true, want: "10"},
		"next folder":        {third: "06/1.csv", want: "10"},
		"new and compressed": {third: "05/3.csv.gz", want: "10"},
		"overwritten":        {third: "05/2.csv", flags: " --changed read", want: "10"},
		"skipped":            {third: "05/3.csv", flags: " --duplicates skip", want: "12"},
		"renamed":            {third: "05/done.csv", gone: true, sameTime: true, want: "12"},
		"archived":           {third: "old/05/1.csv", gone: true, want: "12"},
		"backup":             {third: "backup/1.csv", want: "12"},
		"compressed":         {third: "05/1.csv.gz", gone: true, want: "12"},
		"rotated":            {third: "05/old.csv.gz", gone: true, sameTime: true, want: "12"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTableScene(t)
			written := time.Unix(1e9, 0)
			s.write(first, ten)
			s.check(os.Chtimes(first, written, written))
			s.write("landing/05/2.csv", "id,price\n1,12.0\n")
			s.must(upsertFeed)
			content := ten
			if strings.HasSuffix(c.third, ".gz") {
				var packed strings.Builder
				w := gzip.NewWriter(&packed)
				_, err := w.Write([]byte(ten))
				s.check(err)
				s.check(w.Close())
				content = packed.String()
			}
			s.write("landing/"+c.third, content)
			if c.sameTime {
				s.check(os.Chtimes("landing/"+c.third, written, written))
			}
			if c.gone {
				s.check(os.Remove(first))
			}
			if c.want == "10" { // only the user knows that the file was not merely sent again
				s.refused(upsertFeed+c.flags, exitUsage, "--duplicates read")
				c.flags += " --duplicates read"
			}
			s.must(upsertFeed + c.flags)
			s.check(os.Rename("landing/"+c.third, "landing/moved-"+strings.ReplaceAll(c.third, "/", "-")))
			s.must(upsertFeed) // a recorded duplicate stays one
			s.wantRows("SELECT price::INT FROM "+s.table("mart"), c.want)
		})
	}
}

func TestAnUpsertWithVersionsSetsAsideOnlyTheBadFiles(t *testing.T) {
	s := newTableScene(t)
	const job = upsertFeed + " --newest-by price --on-bad-file skip"
	for name, rows := range map[string]string{"1": "1,8", "2": "1,10", "3": "1,9", "4": "2,5\n,6"} {
		s.write("landing/"+name+".csv", "id,price\n"+rows+"\n")
	}
	for _, flags := range []string{" --dry-run", "", ""} {
		s.wantSaid(s.must(job+flags+" -o json"), "identifies no row", true)
	}
	s.write("landing/5.csv", "id,price\n3,ann@example.com\n")
	s.wantSaid(s.must(job), "ann@example.com", true)
	s.wantRows("FROM "+s.table("mart"), "1|10")
	status := s.try("status mart -o json")
	s.wantSaid(status, "5.csv", true)
	s.wantSaid(status, "ann@example.com", false)
}
