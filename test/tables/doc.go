// Package tables tests the program with Iceberg tables in a catalog that runs in the process of the test.
//
// The directory also has the checks of `make test-tables`, which need Java: see run.sh.
package tables
