// Package typetable contains the test that writes docs/reference/types.md: a table with the result of converting every
// type to every format. A format is added with an entry in the test's list of formats. Another test updates
// a dataset of each type and format with a query.
package typetable
