package iceberg

import (
	"path"
	"strings"

	"github.com/sluice-engine/sluice/model"
)

// hashedPaths returns the layout that write.object-storage.enabled selects, or nil. If the data files are outside of
// the table, their directory may be shared, and Iceberg's Java library adds the last two names of the location.
func (m *metadata) hashedPaths() *model.HashedPaths {
	isSet := func(key, usual string) bool { return strings.EqualFold(m.Properties.Get(key, usual), "true") }
	if !isSet("write.object-storage.enabled", "false") {
		return nil
	}
	layout := &model.HashedPaths{Partitions: isSet("write.object-storage.partitioned-paths", "true")}
	location := strings.TrimRight(m.Location, "/")
	if strings.HasPrefix(m.dataDir(), location) {
		return layout
	}
	if _, afterScheme, isURL := strings.Cut(location, "://"); isURL {
		_, location, _ = strings.Cut(afterScheme, "/")
	}
	location = path.Clean("/" + location)
	layout.Context = strings.Trim(path.Join(path.Base(path.Dir(location)), path.Base(location)), "/")
	return layout
}
