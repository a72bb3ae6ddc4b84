package model

import "slices"

// Computation states the unit of the numbers from which a query has computed a column of a dataset. A later query that
// computes the column in the same way must begin with the same unit. The JSON is durable.
type Computation struct {
	// Column is the name of the column in lower case; "" for a condition that has selected rows or values.
	Column string `json:"column,omitempty"`
	// From is the path of the numbers in the input, in lower case.
	From string `json:"from"`
	// Steps lists the constants and functions with which the query has changed them, such as /(1000).
	Steps string `json:"steps,omitempty"`
	// Unit is a word such as microseconds.
	Unit string `json:"unit"`
}

// maxComputations limits a list, to which a query adds an entry whenever one of its constants changes.
const maxComputations = 1024

// WithComputations returns a list after some later computations, which come last and replace those with another unit.
func WithComputations(list, later []Computation) []Computation {
	list = slices.Concat(slices.DeleteFunc(slices.Clone(list), func(c Computation) bool {
		return slices.ContainsFunc(later, func(l Computation) bool {
			return l.Column == c.Column && l.From == c.From && l.Steps == c.Steps
		})
	}), later)
	return list[max(len(list)-maxComputations, 0):]
}
