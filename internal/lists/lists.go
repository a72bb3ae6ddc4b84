// Package lists has functions for lists that package slices lacks.
package lists

import "slices"

// Of returns the result of a function for each item of a list. It returns nil for an empty list.
func Of[A, B any](in []A, of func(A) B) []B {
	if len(in) == 0 {
		return nil
	}
	out := make([]B, len(in))
	for i, v := range in {
		out[i] = of(v)
	}
	return out
}

// Set returns the items of a list as a set.
func Set[A comparable](in []A) map[A]bool {
	set := make(map[A]bool, len(in))
	for _, v := range in {
		set[v] = true
	}
	return set
}

// Count returns the number of items that fulfil a condition.
func Count[A any](in []A, is func(A) bool) (n int) {
	for _, v := range in {
		if is(v) {
			n++
		}
	}
	return n
}

// Filter returns a new list with the items that fulfil a condition; nil if there are none.
func Filter[A any](in []A, keep func(A) bool) (out []A) {
	for _, v := range in {
		if keep(v) {
			out = append(out, v)
		}
	}
	return out
}

// Without returns a new list with the items that are not among some others; nil if there are none.
func Without[A comparable](in, others []A) []A {
	isOther := Set(others)
	return Filter(in, func(v A) bool { return !isOther[v] })
}

// AppendNew appends an item to a list, unless the list contains it.
func AppendNew[A comparable](in []A, v A) []A {
	if slices.Contains(in, v) {
		return in
	}
	return append(in, v)
}

// Indexes returns the numbers from 0 to n-1.
func Indexes(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// Sum adds up a number for each item of a list.
func Sum[A any, N int | int64](in []A, of func(A) N) (sum N) {
	for _, v := range in {
		sum += of(v)
	}
	return sum
}

// TrueFirst compares two conditions for a sorting function: items that fulfil the condition come first.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// InsertFirst inserts a value into a sorted list, and keeps the first n values. It changes the list.
func InsertFirst[T any](sorted []T, v T, n int, compare func(a, b T) int) []T {
	at, _ := slices.BinarySearchFunc(sorted, v, compare)
	if at >= n {
		return sorted
	}
	return slices.Insert(sorted[:min(len(sorted), n-1)], at, v)
}
