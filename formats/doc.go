// Package formats selects the reader or writer for a file of records.
//
// The shuffle knows only the columns of Parquet, but the files of a lake are also CSV, JSON, Arrow and Avro. Text files
// state neither their types nor their dialect, and any file can be damaged.
//
// So each format is converted at the edge, and the code above this folder sees the same columns for all of them.
// Packages parquet and avro read columns directly. Packages csv, ndjson and arrowipc implement the interfaces of
// package record, and arrowlane converts their Arrow batches. The packages in text/ have what CSV and JSON share, such
// as encodings, and the types that a sample of the values suggests. Parquet files are written by shuffle/sink, because
// it assembles them from finished pages.
//
// Begin with record/record.go, which says what a reader must do, and then read format.go. For Parquet, read
// parquet/file.go.
package formats
