package survey

import (
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// A condition such as dt < current_date is true tomorrow for rows that it drops today. A job with --new reads each file
// once, so it accepts such a condition only if the directories decide it: the files that they exclude stay new.

// CheckMovingWhere refuses the new files of a job whose option where compares other columns with the clock.
func (s *Survey) CheckMovingWhere() error {
	if !s.Job.WhereMoves {
		return nil
	}
	where, err := filter.Parse(s.Job.Where)
	if err != nil {
		return err
	}
	for _, part := range where.Timed() {
		if err := s.CheckMoving("where: ", part.Columns()); err != nil {
			return err
		}
	}
	return nil
}

// CheckMoving refuses the new files unless their directories have all columns of a condition that reads the clock.
// subject begins the message.
func (s *Survey) CheckMoving(subject string, columns []string) error {
	refuse := func(column, why, advice string) error {
		return model.Failf(model.ReasonUser, "%s--new reads each file once, so it would never load the rows that a "+
			"condition on %q and the current time drops today%s: %s", subject, column, why, advice)
	}
	const filterLater = "apply the condition when you read the output"
	if others := lists.Without(columns, s.ofDirectories(s.Schema.Input, columns)); len(others) > 0 {
		return refuse(others[0], "", filterLater+", or compare only directories such as dt=2024-05-01")
	}
	if s.Job.Prefer == model.PreferFile {
		return refuse(columns[0], "", "remove --prefer file, or "+filterLater)
	}
	if file, column := s.OutsideOfDirectories(columns); file != "" {
		return refuse(column, " from "+file, "move that file into such a directory, or "+filterLater)
	}
	return nil
}

// OutsideOfDirectories returns a file whose directories lack one of some columns, and that column; "" if there is none.
func (s *Survey) OutsideOfDirectories(columns []string) (file, column string) {
	for _, f := range s.Files() {
		for _, name := range columns {
			if _, _, ok := hive.Value(f.RelPath, name); !ok && !f.Rewritten {
				return f.Path, name
			}
		}
	}
	return "", ""
}
