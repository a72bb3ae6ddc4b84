package client

import "context"

// Delete removes the rows of a dataset or a Delta table for which a condition is true, as `sluice delete --where` does.
// Receipt.Changes has their number, and the evidence.
//
// Run and Cluster.Submit accept further options, such as the catalog of an Iceberg table. The JobSpec then has
// ModeDelete, and the dataset both as its only Input and as Out. Its MergeSchema states that plain files are one
// dataset although their columns differ, as `sluice delete --merge-schema` does.
func Delete(ctx context.Context, dir, where string, o Options) (*Receipt, error) {
	return Run(ctx, JobSpec{Input: []string{dir}, Out: dir, Mode: ModeDelete, Where: where}, o)
}

// DeleteMatching is Delete for the rows whose keys are in a file or a directory. Its columns are the key.
func DeleteMatching(ctx context.Context, dir, keys string, o Options) (*Receipt, error) {
	return Run(ctx, JobSpec{Input: []string{dir}, Out: dir, Mode: ModeDelete, Matching: keys}, o)
}
