// Package cmd is the folder of the program sluice. It has no code itself.
//
// A job has to mean the same whether you type it as flags, keep it in a job file, or start it from Python, and whether
// it runs in this process or on a cluster.
//
// So a command makes no decision about data. It fills a model.JobSpec, passes it to package node or client, and prints
// the result as text or as JSON. The flag of an option, its key in a job file and its argument in Python all come from
// one field of that struct.
//
// Begin with sluice/repartition.go, which takes a job from its flags to its receipt. sluice/options.go defines the
// flags that commands share, and sluice/internal/ui prints the results.
package cmd
