// Package dataset treats many files as one set of rows. This folder has no code itself.
//
// The files of a dataset come from different programs, and often disagree about their columns. Other programs read and
// write them while a job runs, and neither a file system nor an object store can replace several files in one step.
//
// For reading, package unify merges the schemas and converts each file to the result, hive turns directory names into
// columns, and filter selects rows. Package tableformat recognizes the directories that belong to a table, in which
// only the table's metadata says which files count. Package table reads and changes that metadata for Iceberg and
// Delta.
//
// For writing, a job puts its files where no reader finds them, and records what it will add and remove. One atomic
// step, the commit point, then decides whether the job has happened. After a crash, the next job undoes a publication
// that has not reached this point, and completes one that has. Package publish does that in a directory, publish/remote
// in an object store, and publish/tablejob in a table.
//
// Begin with publish/commit/publication.go, which decides the order of these steps without any I/O. Then read
// publish/steps.go, which carries them out, and table/table.go for what a table format has to provide.
package dataset
