package sink

import (
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// The hashes are those of pyiceberg's ObjectStoreLocationProvider.
func TestHashedPathsAreThoseOfIceberg(t *testing.T) {
	for _, c := range []struct {
		layout          model.HashedPaths
		dir, name, want string
	}{
		{model.HashedPaths{Partitions: true}, "", "a", "0101/0110/1001/10110010/a"},
		{model.HashedPaths{Partitions: true}, "k=1/", "a", "1010/0101/1010/01100001/k=1/a"},
		{model.HashedPaths{}, "k=1/", "a", "0101/0110/1001/10110010-a"},
		{model.HashedPaths{Context: "db/events"}, "k=1/", "a", "0101/0110/1001/10110010/db/events/a"},
	} {
		if got := hashedPath(&c.layout, c.dir, c.name); got != c.want {
			t.Errorf("%+v of %s%s is %s, want %s", c.layout, c.dir, c.name, got, c.want)
		}
	}
}

func TestEachAttemptHasItsOwnNames(t *testing.T) {
	seen := map[string]bool{}
	for _, tag := range []string{"0123abcd", "4567abcd"} {
		conf := model.JobConf{UUID: "u", Writing: model.Writing{ToTable: &model.TableWriting{Tag: tag}}}
		for i := range 8 {
			n := newNaming(conf, model.AttemptID{Task: model.TaskID{Index: i & 1}, Number: i >> 1 & 1})
			name := n.own.final(n.final(model.PartitionKey{Path: "k=1"}, 0), int64(i>>2))
			id := model.OwnIDs("u", tag).FindString(name)
			if id == "" || seen[id] {
				t.Errorf("%s has the id %q, want one of its own", name, id)
			}
			seen[id] = true
		}
	}
}
