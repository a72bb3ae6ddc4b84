package losers

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestEarlyDecisionsEqualAMap(t *testing.T) {
	keys := []Key{
		{By: []string{"id"}}, {By: []string{"id"}, NewestBy: []string{"score"}},
		{By: []string{"name", "id"}, NewestBy: []string{"tag", "score"}, EmptyIsNull: []string{"name"}},
	}
	e := newExecutors(vfs.OS, 4)
	for seed := range uint64(24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 3))
			rule, key := []Rule{Newest, Newest, StoredWins, StoredOnly}[seed%4], keys[seed%3]
			distinct := []int{3, 60, 400}[r.IntN(3)]
			added, stored := dataset{}, randomDataset(t, r, distinct, 1000, key, true)
			if rule != StoredOnly {
				added = randomDataset(t, r, distinct, 1000, key, false)
			}
			if seed%4 == 0 {
				added.markDeletes(key)
			}
			if seed%8 < 2 {
				key.Compared = []string{"tag"}
			}
			all := append(stored.all(), added.all()...)
			want := decideByMap(rule, key, all)
			ctx, o := randomSetting(t, r, e)
			o.MemoryBytes = []int64{256 << 10, 64 << 20}[r.IntN(2)]
			got, _, err := search(ctx, o, key, rule, added.Rows, stored.Rows)
			if err != nil {
				t.Fatal(err)
			}
			added.check(t, got.New)
			stored.check(t, got.Stored)
			if tied, missed := tiedByMap(rule, key, all), missedByMap(key, all); got.Counts != want || got.Tied != tied ||
				got.Missed.Rows != missed {
				t.Errorf("got %+v, %d tied, %+v; want %+v, %d, %d", got.Counts, got.Tied, got.Missed, want, tied, missed)
			}
		})
	}
	if e.answered[scanTask.Name].Load() == 0 {
		t.Error("no executor has answered")
	}
}

func TestOnlyKeysThatRepeatAreDecidedEarly(t *testing.T) {
	const rows = 400_000
	r, sc := rand.New(rand.NewPCG(1, 1)), arrow.NewSchema(testSchema.Fields()[:1], nil)
	for name, c := range map[string]struct {
		key         func(row int64) int64
		least, most int64
	}{
		"few":   {func(int64) int64 { return r.Int64N(10_000) }, rows - 10_000, rows},
		"runs":  {func(row int64) int64 { return row / 4 }, rows * 7 / 10, rows},
		"cycle": {func(row int64) int64 { return row % 6000 }, rows * 3 / 4, rows},
		"rare":  {func(row int64) int64 { return row - row%1000/999 }, 1, rows / 1000 / 4},
	} {
		distinct := map[int64]bool{}
		added := writeGroups(t, sc, 1, false, func(_ int, b *array.RecordBuilder) {
			for row := range int64(rows) {
				id := c.key(row)
				b.Field(0).(*array.Int64Builder).Append(id)
				distinct[id] = true
			}
		})
		for _, onCluster := range []bool{false, true} {
			ctx := t.Context()
			if onCluster {
				ctx = inspect.With(ctx, newExecutors(vfs.OS, 0).run)
			}
			s := Begin(Options{FS: vfs.OS, Area: areaIn(vfs.OS, t.TempDir(), true), localBytes: 1}, byID, Newest)
			must(0, s.AddNew(ctx, added))
			early := s.decided
			if kept := must(s.Resolve(ctx)).Counts.Inserted; kept != int64(len(distinct)) || early < c.least || early > c.most {
				t.Errorf("%s: %d rows of %d keys are kept, and %d have lost early", name, kept, len(distinct), early)
			}
			must(0, s.Close())
		}
	}
}
