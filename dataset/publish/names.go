package publish

import (
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// checkNames refuses files that would replace each other, or a file that has arrived in a directory since the plan.
func (l places) checkNames(p model.FileName, added []model.StagedFile, replaced []layout.OldFile) error {
	if err := CheckDifferentNames(p, added); err != nil || !p.LacksUUID() {
		return err
	}
	isReplaced := pathSet(replaced)
	for _, f := range added {
		taken, err := exists(l.fs, filepath.Join(l.out, f.Final))
		if err != nil {
			return err
		}
		if taken && !isReplaced[f.Final] {
			return model.Failf(model.ReasonConflict,
				"another program has written %s in the output %s while the job ran: nothing was published", f.Final, l.out)
		}
	}
	return nil
}

// CheckDifferentNames returns an error if a pattern has given two files of a job the same name, or one a name
// that is too long.
func CheckDifferentNames(p model.FileName, added []model.StagedFile) error {
	if !p.IsPartial() {
		return nil
	}
	seen := make(map[string]bool, len(added))
	for _, f := range added {
		if seen[f.Final] {
			return model.Failf(model.ReasonUser, "file_name: %q gives two files the name %s, so nothing was published: "+
				"{file} numbers the files of a task in a directory, and {task} the tasks; add what is missing", p, f.Final)
		}
		if name := filepath.Base(f.Final); len(name) > hive.MaxName {
			return model.Failf(model.ReasonUser, "file_name: %q makes the name %.40s… of %d bytes, and file systems take "+
				"%d, so nothing was published: choose another pattern", p, name, len(name), hive.MaxName)
		}
		seen[f.Final] = true
	}
	return nil
}
