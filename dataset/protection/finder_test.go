package protection

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// keyedStore gives an object such as 1-north.parquet the key north. It denies the metadata of 1-denied.parquet.
type keyedStore struct{ *memstore.Store }

func (s keyedStore) Head(ctx context.Context, key string) (storage.Info, error) {
	info, err := s.Store.Head(ctx, key)
	_, info.KMSKey, _ = strings.Cut(strings.TrimSuffix(path.Base(key), ".parquet"), "-")
	if info.KMSKey == "denied" {
		return storage.Info{}, &storage.Error{Kind: storage.Denied, Err: context.Canceled}
	}
	return info, err
}

// keyFor returns the key of a new file among stored ones, or "refused", and the number of requests for it.
func keyFor(t *testing.T, conf model.JobConf, stored []string, partition string) (key string, requests int) {
	t.Helper()
	store := keyedStore{&memstore.Store{}}
	for _, name := range stored {
		if _, err := store.Put(t.Context(), "t/"+name+".parquet", []byte("x"), storage.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	b, err := storage.New(storage.GCS, "lake", store, storage.Default(), nil)
	if err != nil {
		t.Fatal(err)
	}
	conf.Out, conf.KeptKeys = "gs://lake/t", &model.KeptKeys{Search: "gs://lake/t"}
	before := store.Requests()
	v, err := NewFinder(b, &conf).For(t.Context(), partition, path.Join(partition, "new.parquet"), "")
	rule := v.Key
	switch {
	case err != nil && strings.Contains(err.Error(), storage.GoogleKeyEnv):
		rule.Key = "refused"
	case err != nil || (rule.Key != "" && rule.Method != model.ByGoogleKMS):
		t.Fatal(rule, err)
	}
	return rule.Key, store.Requests() - before
}

func TestANewFileGetsTheKeyOfItsPartition(t *testing.T) {
	for _, c := range []struct{ stored, partition, want string }{
		{"", "", ""},
		{"1-k 2-k _hidden-other", "", "k"},
		{"1-k 2", "", "k"},
		{"1 2-k", "", "k"},
		{"1-k 2-other", "", "other"},
		{"1-k 2-other 3 4 5", "", "other"},
		{"1-denied", "", ""},
		{"t=a/1-a t=b/1-b t=c/1", "t=b", "b"},
		{"t=a/1-a t=b/1-b t=c/1", "t=c", ""},
		{"t=01/1-a t=02/1-b", "t=2", "b"},
		// New partitions.
		{"t=a/1-k t=b/1-k", "t=new", "k"},
		{"t=a/1-a t=b/1-b", "t=new", ""},
		{"t=a/1-a t=b/1", "t=new", ""},
		{"r=1/t=a/1-a r=1/t=b/1-b", "r=1/t=new", ""},
		{"day=1/1-k day=2/1", "day=3", "k"},
		{"day=9/1-k day=10/1-later", "day=11", "later"},
		{"t=a/day=1/1-a t=b/day=1/1-b", "t=b/day=2", "b"},
		{"t=a/day=1/1-a t=b/day=1/1-b", "t=new/day=1", ""},
		{"d=2026-03-01/t=a/1-a d=2026-03-01/t=b/1-b d=2026-03-02/t=a/1-a", "d=2026-03-02/t=b", "b"},
		{"year=1/month=1/t=a/1-a year=1/month=2/t=b/1-b", "year=2/month=1/t=b", "b"},
		// An overwrite with another layout.
		{"t=a/1-k t=b/1-k", "", "k"},
		{"t=a/1-a t=b/1-b", "", "refused"},
		{"t=a/1-a t=b/1-b", "city=x", "refused"},
	} {
		if got, _ := keyFor(t, model.JobConf{}, strings.Fields(c.stored), c.partition); got != c.want {
			t.Errorf("%q among %s: got %q, want %q", c.partition, c.stored, got, c.want)
		}
	}
}

func TestTheDirectoriesOfATable(t *testing.T) {
	for _, c := range []struct {
		stored, want string
		hashed       *model.HashedPaths
	}{
		{"t=a/1-replaced t=a/2-k", "k", nil},
		{"0101/0000/1-k 1100/0011/1-k", "k", &model.HashedPaths{}},
		{"0101/t=a/1-a 1100/t=b/1-b", "refused", &model.HashedPaths{Partitions: true}},
	} {
		var conf model.JobConf
		conf.ToTable = &model.TableWriting{Hashed: c.hashed}
		if got, _ := keyFor(t, conf, strings.Fields(c.stored), "t=a"); got != c.want {
			t.Errorf("among %s: got %q, want %q", c.stored, got, c.want)
		}
	}
}

func TestALargeDatasetCostsNoMoreRequests(t *testing.T) {
	for _, c := range []struct{ stored, partition string }{
		{"%d-k", ""}, {"day=%d/1-k", "day=new"}, {"day=%d/t=a/1-k", "day=new/t=a"}, {"user=%d/1-k", "user=7"},
		{"user=%d/1-k", "user=new"}, {"user=%d/1", "user=new"},
	} {
		var costs []int
		for _, n := range []int{50, 500} {
			var stored []string
			for i := range n {
				stored = append(stored, fmt.Sprintf(c.stored, i))
			}
			key, requests := keyFor(t, model.JobConf{}, stored, c.partition)
			if costs = append(costs, requests); (key == "k") != strings.HasSuffix(c.stored, "-k") {
				t.Errorf("%s among %d of %s has the key %q", c.partition, n, c.stored, key)
			}
		}
		if costs[0] != costs[1] || costs[1] > 2*maxSampled+1 {
			t.Errorf("%s among %s takes %v requests", c.partition, c.stored, costs)
		}
	}
}

func TestAPlanHasOneKeyForEachTenant(t *testing.T) {
	var files []File
	for day := range 100 {
		for _, tenant := range []string{"a", "b"} {
			files = append(files, File{Partition: fmt.Sprintf("day=%d/t=%s", day, tenant),
				Value: Value{Key: model.Encryption{Method: model.ByKMS, Key: tenant}, Tags: storage.Tags("t=" + tenant)}})
		}
	}
	var conf model.JobConf
	var err error
	if conf.KeptKeys, err = Keep(model.KeptKeys{WholePath: true}, files, Rows{OnlyStored: true}); err != nil {
		t.Fatal(err)
	}
	v, err := NewFinder(nil, &conf).For(t.Context(), "", "day=7/t=b/new.parquet", "")
	if err != nil || v.Key.Key != "b" || v.Tags != "t=b" || len(conf.KeptKeys.Partitions)+len(conf.KeptKeys.Tags) != 4 {
		t.Errorf("got %v, %v from %d keys; want b from 2", v, err, len(conf.KeptKeys.Partitions))
	}
}

func TestFilesWithoutAKeyJoinTheNewestKeyWithTheirTags(t *testing.T) {
	file := func(added int64, key string, tags storage.Tags) *File {
		return &File{Added: added, Value: Value{Key: model.Encryption{Key: key}, Tags: tags}}
	}
	got := Classes([]*File{file(1, "old", ""), file(3, "new", ""), file(2, "", ""), file(4, "", "a=b"), nil})
	if want := []int{0, 1, 1, 2, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
