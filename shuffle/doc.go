// Package shuffle moves each row of a job to its partition. This folder has no code itself.
//
// Any row may have to go to any output file, and the rows do not fit into memory. An engine that moves whole rows
// decodes and encodes each value twice: once for the shuffle, and once for the output.
//
// Sluice never assembles a row. A map task reads the key columns first, and then distributes the other columns one by
// one into Parquet pages, with an open page for each partition and column. The pages that hold the same rows of a
// partition form a piece, which is a row group without a footer. So the format of the shuffle is already the format of
// the output, and a reduce task can copy large pages without decoding them:
//
//	input -> write -> store -> fetch -> read -> sink    staged: map outputs on disk, and then reduce tasks
//	input -> write ---------------------------> sink    fused: one task, which uses the disk only if memory is full
//
// Package partition chooses the partition of a row, block encodes the pieces, and pages keeps them in memory. Packages
// order, arrange and merge sort them. Package losers finds the rows that a delete or an upsert removes. Each step takes
// its memory from a named share in package resources.
//
// Begin with write/write.go, which lists the steps of a map task. Then read block/piece.go for the bytes of a piece,
// and sink/assemble.go for their way into a file.
package shuffle
