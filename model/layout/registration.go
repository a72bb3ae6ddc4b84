package layout

// Registration names the table in Glue whose directory a job changes, and states what the publication does in that
// catalog. The journal contains it.
type Registration struct {
	GlueTable
	// Columns are those of the new files; none if the job only removes rows or merges files. Keys are the partition
	// columns.
	Columns []GlueColumn `json:"columns,omitempty"`
	Keys    []GlueColumn `json:"keys,omitempty"`
	// Creates states that the table is missing, and Adds that the job may add those of Columns that it lacks.
	Creates bool `json:"creates,omitempty"`
	Adds    bool `json:"adds,omitempty"`
	// ListsAll states that the plan has read all partitions, and has left the files of unregistered directories out of the
	// Replacement.
	ListsAll bool `json:"lists_all,omitempty"`
}

// GlueTable identifies a table for a process with another environment. Publish records contain it.
type GlueTable struct {
	// Catalog is the value of the option.
	Catalog string `json:"catalog"`
	Region  string `json:"region"`
	// Account is "" if Glue has not stated it.
	Account  string `json:"account,omitempty"`
	Database string `json:"database"`
	Table    string `json:"table"`
}

func (t GlueTable) String() string { return t.Database + "." + t.Table }

// GlueColumn has a name in lower case, and a type of Hive.
type GlueColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`
}
