package model

// NewerOptions returns the flags of the job that released coordinators do not know. They would run the job without
// these options, so a client submits it by a call that they refuse.
func (s *JobSpec) NewerOptions() []string {
	var flags []string
	for _, o := range []struct {
		flag string
		set  bool
	}{
		{"--new", s.New || s.FromNow || s.Again},
		{"--file-name-column", s.FileNameColumn != ""},
		{"--every", s.Every != ""},
		{"--compact", s.Compact || s.CompactAfter != ""},
	} {
		if o.set {
			flags = append(flags, o.flag)
		}
	}
	return flags
}
