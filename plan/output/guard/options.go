package guard

import (
	"cmp"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// Options refuses an option that the kind of the output cannot follow.
func Options(job *compiled.Job, toTable bool) error {
	refuse := func(format string, a ...any) error { return model.Failf(model.ReasonUser, format, a...) }
	const forFiles = "output %s is a table, and %s applies only to plain files: remove this option"
	if job.Glue != nil {
		if err := cmp.Or(job.Glue.CheckOutput(), optionsInGlue(job)); err != nil {
			return err
		}
	}
	switch {
	case !toTable && job.InPlace() && job.ExpireSnapshots != "":
		return refuse("expire_snapshots: %s is no table, so it has no snapshots: remove the option", job.Out)
	case !toTable && job.RemoveOrphans != "":
		return refuse("remove_orphans: %s is no table, so all its files count: remove the option", job.Out)
	case !toTable:
	case job.From == compiled.StoredRows && len(job.Exclude) > 0:
		return refuse("exclude: %s is a table, of which no file is left out by its name: select the rows with where", job.Out)
	case job.InPlace():
	case job.NoFsync:
		return refuse(forFiles, job.Out, "--no-fsync")
	case job.Format != "" && job.Format != model.FormatParquet && job.Format != model.FormatDelta:
		return refuse(forFiles, job.Out, "--format")
	case job.SparkTable != "":
		return refuse(forFiles, job.Out, "--spark-table")
	}
	return nil
}

// optionsInGlue refuses the options after which the files of a table in Glue would differ from what it states.
func optionsInGlue(job *compiled.Job) error {
	for _, o := range []struct {
		flag string
		set  bool
	}{
		{"--widen", job.Widen}, {"--again", job.Again}, {"--format", job.Format != model.FormatParquet},
		{"--spark-table", job.SparkTable != ""}, {"--write-partition-columns", job.WritePartitionColumns},
		{"--file-name", job.FileName.LacksUUID() || job.FileName.FromData()},
	} {
		if o.set {
			return model.Failf(model.ReasonUser, "the output is table %s in Glue, and %s applies only to a directory "+
				"without a catalog: remove this option", job.Glue, o.flag)
		}
	}
	return nil
}
