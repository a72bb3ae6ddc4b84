package model

// Removal describes the data that a job removes from its output.
type Removal struct {
	// Partitions counts the partitions that lose files. An output without partition columns has one.
	Partitions Figure `json:"partitions"`
	// Names has the first of these partitions, at most MaxRemovedNames.
	Names []string `json:"names,omitempty"`
	// Files counts the data files.
	Files Figure `json:"files"`
	// Rows counts their rows, except for the Rewritten ones, which the job carries over into its new files.
	Rows      Figure `json:"rows"`
	Rewritten int64  `json:"rows_rewritten,omitempty"`
	// Uncounted is the number of Files whose rows are not known. Rows does not include them.
	Uncounted int64 `json:"files_uncounted,omitempty"`
	// Warnings name the partitions that lose most of their rows. They are also among the notes.
	Warnings []string `json:"warnings,omitempty"`
}

// MaxRemovedNames limits Removal.Names.
const MaxRemovedNames = 100

// normalizeReplaceWhere gives an overwrite with a condition the mode ModeOverwritePartitions. Its rows must fit the
// partitions that stay, and keys and the read list stay, too. Only the choice of the partitions differs.
func (s *JobSpec) normalizeReplaceWhere() {
	if s.ReplaceWhere != "" && s.Mode == ModeOverwrite {
		s.Mode = ModeOverwritePartitions
	}
}

// validateReplaced checks the options that select the partitions which a job replaces.
func (s *JobSpec) validateReplaced(bad func(field, format string, a ...any)) {
	switch {
	case s.ReplaceWhere != "" && s.Mode != ModeOverwritePartitions:
		bad("replace_where", "this option selects the partitions that an overwrite replaces, so it needs --mode "+
			"overwrite, but the mode is %s",
			s.givenMode())
	case s.Mode != ModeOverwritePartitions || len(s.PartitionBy) > 0 || s.NamesOutTable():
	case !s.HasLayout(): // the plan takes the partition columns from the output, or refuses the job
	case s.ReplaceWhere != "":
		bad("replace_where", "this option selects whole partitions: name the partition columns with --partition-by")
	default:
		bad("mode", "%s replaces the partitions that the job writes, so it needs partition columns: name them with "+
			"--partition-by", s.Mode)
	}
}
