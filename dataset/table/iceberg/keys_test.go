package iceberg

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// play runs the steps of a history. Snapshots have the numbers of their commits, from 1 on.
//
//	a, b, d  Sluice appends with that key
//	+        another writer appends
//	<N       it makes a snapshot current
//	-N       it expires a snapshot
//	tN       it tags a snapshot
//	cN       it cherry-picks a snapshot
//	replace  it removes main, as CREATE OR REPLACE does
//	old      the keys so far were stored by release 0.4.0
//	expire   Sluice expires all that it can
func (w *world) play(history string) {
	ids := []int64{0}
	for step := range strings.FieldsSeq(history) {
		n, _ := strconv.Atoi(step[1:])
		switch {
		case step == "replace":
			w.other.RemoveMain()
		case step == "old":
			w.other.Update(icetable.NewRemovePropertiesUpdate([]string{originsProperty}))
		case step == "expire":
			_, err := w.table.Expire(w.Context(), table.ExpireOptions{Before: w.table.now().Add(time.Hour)})
			w.must(err)
		case step[0] == '<':
			w.other.SetRef(mainBranch, icetable.BranchRef, ids[n])
		case step[0] == 't':
			w.other.SetRef("tag", icetable.TagRef, ids[n])
		case step[0] == '-':
			w.other.Update(icetable.NewRemoveSnapshotsUpdate(ids[n:n+1], false))
		case step == "+" || step[0] == 'c':
			w.other.Summary = map[string]string{
				"source-snapshot-id": text(ids[n]), dataFiles.added: "1", dataFiles.total: strconv.Itoa(len(ids)),
			}
			w.other.Append(rows(0, 1, "a"))
			ids = append(ids, w.other.Main())
		default:
			c := w.writing(table.Append)
			c.Key = step
			w.equal("the commit finds the key "+step, w.mustCommit(c).HasKey, false)
			ids = append(ids, w.other.Main())
		}
	}
}

// forgetParents imitates a catalog that removes the ids of expired parents.
func (w *world) forgetParents() {
	w.editMetadata(func(m map[string]any) {
		snapshots, _ := m["snapshots"].([]any)
		exists := map[any]bool{}
		for _, s := range snapshots {
			exists[s.(map[string]any)["snapshot-id"]] = true
		}
		for _, s := range snapshots {
			if s := s.(map[string]any); !exists[s["parent-snapshot-id"]] {
				delete(s, "parent-snapshot-id")
			}
		}
	})
}

func TestAKeyCountsUnlessMainBypassesIt(t *testing.T) {
	testpart.Only(t, "gate")
	const counts, absent, refused = "counts", "absent", "refused"
	for i, c := range []struct {
		history, want string
		version       string
		forgets       bool
	}{
		{history: "+ a <1 -2", want: absent},
		{history: "+ a <1 -2", want: absent, version: "1"},
		{history: "+ + + a <2 -4 -3 -1", want: absent, forgets: true},
		{history: "+ a <1 + -1 -2", want: absent},
		{history: "+ a <1 b -1 -2", want: absent, forgets: true},
		{history: "+ a <1 -2 + expire", want: absent, forgets: true},
		{history: "+ a <1 -2 a", want: counts},
		{history: "+ a + <1 -2 b <3", want: counts},
		{history: "+ a <1 c2", want: counts},
		{history: "a + + -1 -2", want: counts, forgets: true},
		{history: "a + + -1 -2", want: counts, version: "1"},
		{history: "a + + t1 -2", want: counts},
		{history: "a + + t1 -2", want: refused, forgets: true},
		{history: "a replace", want: absent},
		{history: "a replace -1", want: absent},
		{history: "a replace b", want: absent},
		{history: "a replace +", want: refused},
		{history: "a replace + b +", want: refused},
		{history: "a replace + expire", want: refused},
		{history: "a replace + -1", want: counts},
		{history: "+ a <1 b + + -1 -2 -3 -4", want: refused, forgets: true},
		{history: "+ a <1 b <2 d + -1 -2 -3 -4", want: counts, forgets: true},
		{history: "a + + expire", want: counts, forgets: true},
		{history: "a old + + -1 -2", want: counts},
		{history: "+ a old <1 -2", want: absent},
		{history: "+ b a old <2 -3 -1", want: absent},
		{history: "+ + a old b <2 -1 -3 -4", want: absent},
	} {
		t.Run(fmt.Sprint(i, " ", c.history), func(t *testing.T) {
			w := newWorld(t, "format-version", cmp.Or(c.version, "2"))
			if c.forgets {
				w.forgetParents()
			}
			w.play(c.history)
			s, err := w.table.Read(t.Context(), table.ReadOptions{Key: "a", NoFiles: true})
			again := w.writing(table.Append)
			again.Key = "a"
			r, commitErr := w.commit(again)
			if c.want == refused {
				w.fails(err, model.ReasonUser, "another --key")
				w.fails(commitErr, model.ReasonUser, "another --key")
				return
			}
			w.must(err)
			w.must(commitErr)
			w.equal("the plan and the commit find the key", []bool{s.HasKey, r.HasKey},
				[]bool{c.want == counts, c.want == counts})
		})
	}
}

// Release 0.4.0 reads only the first property, and takes all after the colon as the id.
func TestKeysAreStoredInADurableForm(t *testing.T) {
	w := newWorld(t)
	w.play("a b")
	second := w.other.Metadata().CurrentSnapshot()
	a, b := strconv.FormatInt(*second.ParentSnapshotID, 36), strconv.FormatInt(second.SnapshotID, 36)
	properties := w.other.Metadata().Properties()
	w.equal("keys", properties["sluice.keys"], "ypeBEsobvcr6wjGz:"+a+" PiPoFgA5WUoziU9l:"+b)
	w.equal("origins", properties["sluice.key-snapshots"], a+":1:0:-1 "+b+":2:0:"+a)
}
