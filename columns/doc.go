// Package columns holds the values of Parquet columns in memory, and encodes them as pages. This folder has no code
// itself.
//
// Every value of a job passes through this code, so it decides most of the speed. A conversion to Arrow arrays and back
// would cost time, and would lose details that readers depend on, such as physical types and field ids.
//
// So values keep the form that they have in a Parquet page: levels for nulls and lists, and either plain bytes or the
// codes of a dictionary. A nested column is just several leaves, which the same loops handle. Package vector defines
// this form, page decodes and encodes it, and kernel has the inner loops, some of them in assembly. Package spark
// hashes values as Spark does, and contenthash computes a hash of all rows that does not depend on their order.
//
// Begin with vector/column.go, and then read page/decode.go.
package columns
