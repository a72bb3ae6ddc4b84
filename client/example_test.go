package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/client"
)

// Lay out a directory of files by the values of a column.
func ExampleRun() {
	dir, remove := exampleData() // dir/landing has 600 events in 6 files
	defer remove()

	receipt, err := client.Run(context.Background(), client.JobSpec{
		Input:       []string{filepath.Join(dir, "landing")},
		Out:         filepath.Join(dir, "mart"),
		PartitionBy: []string{"type"},
		Mode:        client.ModeOverwrite,
		Compression: "zstd",
	}, client.Options{Threads: 2})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(receipt.RowsIn, "rows of", receipt.FilesIn, "files")
	fmt.Println(receipt.RowsOut, "rows in", receipt.FilesOut, "files of", receipt.Partitions, "partitions")
	// Output:
	// 600 rows of 6 files
	// 600 rows in 3 files of 3 partitions
}

// The reason of a failure decides what a program does about it.
func ExampleRun_errors() {
	spec := client.JobSpec{Input: []string{"landing"}, Out: "mart", PartitionBy: []string{"type"}, Mode: "replace"}
	_, err := client.Run(context.Background(), spec, client.Options{})

	var mistake *client.SpecError   // a field of the spec is wrong
	var suspended *client.Suspended // ctx was cancelled, and client.Resume can continue the job
	var failure *client.Failure     // all other failures
	switch {
	case errors.As(err, &mistake):
		fmt.Printf("field %s: %s\n", mistake.Field, mistake.Problem)
	case errors.As(err, &suspended):
		fmt.Println("interrupted:", suspended.Job)
	case errors.As(err, &failure) && failure.Reason == client.ReasonConflict:
		fmt.Println("the output has data already:", failure)
	case err != nil:
		fmt.Println(err)
	}
	// Output:
	// field mode: "replace": want one of error, append, overwrite, overwrite_partitions, ignore, upsert
}

// Ask how many files a job would write before it runs.
func ExamplePlan() {
	dir, remove := exampleData()
	defer remove()

	spec := client.JobSpec{
		Input: []string{filepath.Join(dir, "landing")}, Out: filepath.Join(dir, "mart"), PartitionBy: []string{"type"},
	}
	plan, err := client.Plan(context.Background(), spec, true, client.Options{Threads: 2})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(plan.FilesOut.Value, "files,", plan.FilesOut.Kind)
	for _, d := range plan.Directories {
		fmt.Println(d.Path, d.Rows, "rows")
	}
	// Output:
	// 3 files, exact
	// type=click 200 rows
	// type=open 200 rows
	// type=view 200 rows
}

// Merge the small files of a dataset, after a look at what is worth merging.
func ExampleCompact() {
	dir, remove := exampleData()
	defer remove()
	landing := filepath.Join(dir, "landing")

	partitions, err := client.Compactions(context.Background(), landing, 0)
	if err != nil {
		log.Fatal(err)
	}
	for _, p := range partitions {
		fmt.Printf("partition %s: %d files become %d (%s)\n", p.Dir, p.Files, p.After, p.Why)
	}
	for range 2 {
		receipt, err := client.Compact(context.Background(), landing, 0, client.Options{Threads: 2})
		if err != nil {
			log.Fatal(err)
		}
		if receipt.Nothing != "" {
			fmt.Println("nothing to do")
			continue
		}
		fmt.Println(receipt.FilesGone, "files replaced by", receipt.FilesOut)
	}
	// Output:
	// partition .: 6 files become 1 (6 small files)
	// 6 files replaced by 1
	// nothing to do
}

// Check that two datasets contain the same rows.
func ExampleVerify() {
	dir, remove := exampleData()
	defer remove()
	landing, mart := filepath.Join(dir, "landing"), filepath.Join(dir, "mart")

	spec := client.JobSpec{Input: []string{landing}, Out: mart, PartitionBy: []string{"type"}, Where: "type <> 'view'"}
	if _, err := client.Run(context.Background(), spec, client.Options{Threads: 2}); err != nil {
		log.Fatal(err)
	}
	result, err := client.Verify(context.Background(), landing, mart, client.Options{Threads: 2})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("equal:", result.Equal)
	fmt.Println(result.A.Hash.Rows, "and", result.B.Hash.Rows, "rows")
	if result, err = client.VerifyJob(context.Background(), spec, client.Options{Threads: 2}); err != nil {
		log.Fatal(err)
	}
	fmt.Println("equal with the options of the job:", result.Equal)
	// Output:
	// equal: false
	// 600 and 400 rows
	// equal with the options of the job: true
}

// Publish rows that a program makes.
func ExampleWriter() {
	dir, err := os.MkdirTemp("", "sluice-example-*")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary directory

	schema := arrow.NewSchema([]arrow.Field{
		{Name: "city", Type: arrow.BinaryTypes.String},
		{Name: "degrees", Type: arrow.PrimitiveTypes.Float64},
	}, nil)
	spec := client.JobSpec{Out: filepath.Join(dir, "weather"), PartitionBy: []string{"city"}}
	w, err := client.NewWriter(schema, spec, client.Options{Threads: 2})
	if err != nil {
		log.Fatal(err)
	}
	defer w.Abort() //nolint:errcheck // after Commit it does nothing

	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for i, city := range []string{"Oslo", "Lima", "Oslo"} {
		b.Field(0).(*array.StringBuilder).Append(city)
		b.Field(1).(*array.Float64Builder).Append(float64(10 * i))
	}
	batch := b.NewRecordBatch()
	defer batch.Release()
	if err := w.Write(context.Background(), batch); err != nil {
		log.Fatal(err)
	}

	receipt, err := w.Commit(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(receipt.RowsOut, "rows in", receipt.Partitions, "partitions")
	// Output:
	// 3 rows in 2 partitions
}

// Submit a job to a cluster and wait for its end.
func ExampleCluster() {
	dir, remove := exampleData()
	defer remove()
	coordinator, token, stop := exampleCluster(dir) // host:port
	defer stop()

	cluster, err := client.Connect(coordinator, token)
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Close()

	ctx := context.Background()
	spec := client.JobSpec{
		Input: []string{filepath.Join(dir, "landing")}, Out: filepath.Join(dir, "mart"), PartitionBy: []string{"type"},
	}
	id, err := cluster.SubmitWhenReady(ctx, spec, func(err error) { log.Println("waiting:", err) })
	if err != nil {
		log.Fatal(err)
	}
	job, err := cluster.Wait(ctx, id, nil)
	if err != nil {
		log.Fatal(err)
	}
	if job.State != client.JobSucceeded {
		log.Fatal(job.Failure)
	}
	fmt.Println(job.Receipt.RowsOut, "rows in", job.Receipt.FilesOut, "files")
	// Output:
	// 600 rows in 3 files
}
