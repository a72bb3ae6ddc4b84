package tableformat

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// sign is a name by which a table is recognized.
type sign struct {
	format Format
	// dir is the directory in the table that has the name; "" stands for the table's directory itself.
	dir string
	// prefix begins all names that match accepts. It limits what is listed in a bucket.
	prefix string
	// match reports whether a name shows the format. Names of directories end with '/'.
	match func(name string) bool
}

// signs are ordered: a directory with signs of several formats has the first of them. A sign must not occur in ordinary
// directories, such as one with the name snapshot. So it is the name of a hidden directory, or a name that only a
// program gives to a file. The sign of Delta is the first.
var signs = []sign{
	directory(Delta, "_delta_log"),
	directory(Hudi, ".hoodie"),
	directory(Sink, sinkLog),
	{Iceberg, "metadata", "", isIcebergMetadata},
	{Paimon, "snapshot", "snapshot-", pattern(`^snapshot-\d+$`)},
	{Paimon, "schema", "schema-", pattern(`^schema-\d+$`)},
	{DuckLake, "", "ducklake-", pattern(`^ducklake-` + uuidtext.Pattern + `[^/]*\.parquet$`)},
	{Hive, "", "base_", isTransaction},
	{Hive, "", "delta_", isTransaction},
	{Hive, "", "delete_delta_", isTransaction},
	{Lance, "_versions", "", func(name string) bool { return strings.HasSuffix(name, ".manifest") }},
	{Databend, "_ss", "", pattern(`^[0-9a-f]{32}_v\d+\.(json|bincode|mpk)$`)},
	{GreptimeDB, "manifest", "0", pattern(`^\d{20}\.(json|checkpoint)(\.gz)?$`)},
	{InfluxDB, "snapshots", "", pattern(`^\d{20}\.info\.json$`)},
	{CarbonData, "Metadata", "", func(name string) bool { return name == "schema" || name == "tablestatus" }},
}

// directory returns a sign that consists of the name of a directory in the table.
func directory(f Format, name string) sign {
	return sign{format: f, prefix: name,
		match: func(n string) bool { return len(n) == len(name)+1 && n[:len(name)] == name && n[len(name)] == '/' }}
}

func pattern(expr string) func(string) bool {
	re := lazy.Regexp(expr)
	return func(name string) bool { return re().MatchString(name) }
}

// isIcebergMetadata reports whether a file in a directory called metadata shows an Iceberg table:
// 00003-UUID.metadata.json, v3.metadata.json, both also compressed, and the file in which tables without a catalog name
// their last version.
func isIcebergMetadata(name string) bool {
	return strings.HasSuffix(name, ".metadata.json") || strings.HasSuffix(name, ".metadata.json.gz") ||
		name == versionHint
}

const versionHint = "version-hint.text"

// numberedMetadata matches the names that catalogs give to the metadata files of Iceberg.
var numberedMetadata = pattern(`^\d{5,}-` + uuidtext.Pattern + `\.`)

// IsIcebergFile reports whether a path names a metadata file of an Iceberg table. The suffix alone does not show that,
// because people also give it to ordinary JSON files.
func IsIcebergFile(path string) bool {
	at := strings.LastIndexByte(path, '/') + 1
	dir, name := path[:at], path[at:]
	if name == versionHint || !isIcebergMetadata(name) || strings.ContainsAny(name, "*?[") {
		return false
	}
	return strings.HasSuffix(dir, "/metadata/") || numberedMetadata(name)
}

// shows reports whether a name in the directory of a table, or two names with a '/' between them, are the sign. after
// is the second name, "" if it is not known.
func (s *sign) shows(name, after string) bool {
	if s.dir == "" {
		return strings.HasPrefix(name, s.prefix) && s.match(name)
	}
	return len(name) == len(s.dir)+1 && name[:len(s.dir)] == s.dir && strings.HasPrefix(after, s.prefix) && s.match(after)
}

// isPart reports whether the name of a directory is part of a sign.
func isPart(name string) bool {
	for i := range signs {
		if s := &signs[i]; name == s.dir+"/" || s.shows(name, "") {
			return true
		}
	}
	return false
}

// shownBy returns the table that a path shows: the path has a sign, or is located in one. The path of a directory ends
// with '/'.
func shownBy(path string) (Table, bool) {
	for at := 0; at < len(path); {
		name := first(path[at:])
		if at > 0 {
			after := first(path[at+len(name):])
			for i := range signs {
				if s := &signs[i]; s.shows(name, after) {
					return tableOf(s.format, path[:at-1]), true
				}
			}
		}
		at += len(name)
	}
	return Table{}, false
}

// first returns the first name of a path, with the '/' after it.
func first(path string) string {
	if i := strings.IndexByte(path, '/'); i >= 0 {
		return path[:i+1]
	}
	return path
}

// tableOf returns the table for a directory with a sign. Some formats have their signs in the directories of partitions
// or branches, which are located in the directory of the table.
func tableOf(f Format, dir string) Table {
	switch f {
	case DuckLake, Hive:
		for {
			i := strings.LastIndexByte(dir, '/')
			if _, _, _, partition := hive.ParseDir(dir[i+1:]); !partition || i <= 0 {
				break
			}
			dir = dir[:i]
		}
	case Paimon:
		if i := strings.LastIndex(dir, "/branch/branch-"); i > 0 && strings.Count(dir[i:], "/") == 2 {
			dir = dir[:i]
		}
	}
	return Table{dir, f}
}
