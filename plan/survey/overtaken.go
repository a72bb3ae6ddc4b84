package survey

import "github.com/sluice-engine/sluice/model"

// Overtaken describes the new files that come late, and the later files that were read before them. With is the survey
// of all new files together with the latter; nil if they cannot be read together.
//
// For the staged result of a query, Late has all its files, and ReadBefore those of the result for the later files.
type Overtaken struct {
	Late, ReadBefore map[string]bool
	With             *Survey
	// FirstLate and FirstRead are such files of the landing zone, for messages.
	FirstLate, FirstRead string
	// Mixed states that a staged result also has the rows of files that are not late.
	Mixed bool
}

// WarnOfDeletes returns the warning of a job that cannot apply the deletes of the later files to the late ones.
func (o *Overtaken) WarnOfDeletes() model.Note {
	return model.CodeReadList.Warningf("%s comes late, and cannot be compared with later files such as %s: "+
		"if those have deleted some of its rows, delete these again", o.FirstLate, o.FirstRead)
}
