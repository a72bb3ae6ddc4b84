package stores

import (
	"testing"

	"github.com/sluice-engine/sluice/storage"
)

func TestTheSetsOfAProcessShareTheLimitOfConnections(t *testing.T) {
	a, b := New(Options{Config: storage.Default()}), New(Options{Config: storage.Default()})
	if a.opt.Config.Connections != b.opt.Config.Connections {
		t.Error("got a pool for each set, want one for both")
	}
}
