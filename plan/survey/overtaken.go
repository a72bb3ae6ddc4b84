package survey

import (
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// Overtaken describes the new files that come late, and the later files that were read before them. With is the survey
// of all new files together with the latter; nil if they cannot be read together.
type Overtaken struct {
	Late, ReadBefore map[string]bool
	With             *Survey
}

// WarnOfDeletes returns the warning of a job that cannot apply the deletes of the later files to the late ones.
func (o *Overtaken) WarnOfDeletes() model.Note {
	first := func(files map[string]bool) string { return slices.Min(slices.Collect(maps.Keys(files))) }
	return model.CodeReadList.Warningf("%s comes late, and cannot be compared with later files such as %s: "+
		"if those have deleted some of its rows, delete these again", first(o.Late), first(o.ReadBefore))
}
