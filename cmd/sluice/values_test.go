package main

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// unfitFiles do not fit a dataset with the columns id, n and day. Each is refused with another message.
var unfitFiles = map[string]string{
	"word.csv":      "id,n,day\n1,2,2024-01-01\n2,secret,2024-01-01\n",
	"date.csv":      "id,n,day\n1,2,secret\n",
	"ragged.csv":    "id,n,day\n1,2,2024-01-01\nsecret,1,2,3\n",
	"quote.csv":     "id,n,day\n1,2,2024-01-01\n\"secret,1,2\n",
	"headless.csv":  "secret,secret2,secret3\nsecret4,a,b\n",
	"either.csv":    "secret1@example.com\nsecret2@example.com\n",
	"word.ndjson":   `{"id":1,"n":"secret"}` + "\n",
	"nested.ndjson": `{"id":1,"n":{"a":"secret"}}` + "\n",
	"broken.ndjson": `{"id":1,"n":2}` + "\n" + `{"id":secret}` + "\n",
	"plain.ndjson":  `"secret"` + "\n",
	"word.parquet":  "id,n,day\n1,secret,2024-01-01\n",
}

func TestValuesOfUnfitFilesAreNotStored(t *testing.T) {
	testpart.Only(t, "gate")
	for name, content := range unfitFiles {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, "", "")
			const load = "repartition zone --out mart --new --settle 0s --history history"
			s.write("zone/first.csv", "id,n,day\n1,2,2024-01-01\n")
			s.must(load)
			if strings.HasSuffix(name, ".parquet") {
				s.asParquet("zone/"+name, content)
			} else {
				s.write("zone/"+name, content)
			}
			if r := s.try(load); r.code != exitFilesWait {
				s.Fatalf("got the exit code %d and %s, want that the file is set aside", r.code, r.stderr)
			}
			s.wantSaid(s.must("status mart"), "secret", false)
			for _, policy := range []string{"", " --on-bad-record skip", " --on-bad-file skip"} {
				s.try("repartition zone/" + name + " --out mart --mode append --history history" + policy)
			}
			r := s.try("delete mart --history history --matching zone/" + name)
			for _, text := range []string{"secret", "--type", "--schema", "--merge-schema", "--on-bad-", "--exclude"} {
				s.wantSaid(r, text, false)
			}
			s.check(errors.Join(os.RemoveAll("zone"), os.RemoveAll("source.csv")))
			stored := s.contentBelow(".")
			if at := strings.Index(stored, "secret"); at >= 0 {
				s.Errorf("the history or the read list has a value: %s", stored[max(at-300, 0):at+len("secret")])
			}
		})
	}
}

func TestAReceiptStatesValuesAndCommands(t *testing.T) {
	s := newScene(t, "", "")
	s.write("zone/1.csv", "id,n\n1,2\n")
	const load = "repartition zone --out mart --new --settle 0s -o json"
	s.must(load)
	s.write("word.csv", "id,n\n2,many\n")
	r := decode[model.Receipt](t, s.try("repartition word.csv --out mart --mode append -o json").stdout)
	if r.Failure == nil || r.Failure.Values != `"many"` {
		t.Errorf("got the failure %+v, want the value in its field", r.Failure)
	}
	s.write("zone/1.csv", "id,n\n1,33\n")
	aside := decode[model.Receipt](t, s.try(load).stdout).Landing.SetAside[0]
	s.must(strings.TrimPrefix(aside.Command, "sluice "))
	s.wantCSV("mart", "1,33")
}
