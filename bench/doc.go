// Package bench is the folder of the benchmarks, most of which are Python programs. It has no Go code itself.
//
// A time alone says little, because it depends on the machine and on what else runs there. So a benchmark runs the same
// job on the same files with Sluice and with other engines, checks their results, and reports the ratio of the times.
//
// Begin with README.md, which lists the benchmarks and their commands, and then read run.py. The Go programs below this
// folder measure what Python cannot: the least work that a shuffle needs, a peer written in Go, and the NEON kernels.
package bench
