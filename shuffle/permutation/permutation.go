// Package permutation puts the numbers from 0 to n-1 into a random order that a seed determines. The place of a number
// is computed without a list of the others, so any number of processes can each order a part of the numbers.
package permutation

import (
	"math"
	"math/bits"
	"slices"
)

// Rounds of the Feistel network. Six are enough that no test can tell the order from a truly random one, unless there
// are few numbers: then the halves are small, and each round mixes them less.
const (
	rounds      = 8
	smallRounds = 32
	small       = 1 << 16 // numbers
)

// Order is a random order of the numbers from 0 to n-1. It is a generalized Feistel network (Black and Rogaway, 2002):
// a number x < a*b is the pair (x/b, x%b), and each round adds to one half a random function of the other one. As a*b
// can be a little more than n, a result from n on is permuted again, until it is below n ("cycle walking").
//
// The order for a seed is part of the output of jobs, so it must never change. All methods may be called concurrently.
type Order struct {
	n    uint64
	size [2]uint64 // of the halves: a and b
	keys []uint64  // of the rounds
}

// New returns the order of n numbers for a seed. n must be below 2^63.
func New(n, seed uint64) *Order {
	a := uint64(math.Sqrt(float64(n)))
	for a*a < n { // the square root is rounded
		a++
	}
	a = max(a, 1)
	o := &Order{n: n, size: [2]uint64{a, max((n+a-1)/a, 1)}, keys: make([]uint64, rounds)}
	if n < small {
		o.keys = make([]uint64, smallRounds)
	}
	for i := range o.keys {
		seed += 0x9e3779b97f4a7c15
		o.keys[i] = mix(seed)
	}
	return o
}

// Seed returns the seed for one of several independent orders. That of order 0 is the given one.
func Seed(seed, order uint64) uint64 { return seed + mix(order) }

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// random is the function of a round: a number below size that depends on x and the key.
func random(x, key, size uint64) uint64 {
	x = (x ^ key) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>32) * 0x94d049bb133111eb
	high, _ := bits.Mul64(x^x>>32, size)
	return high
}

// Batch is how many numbers pass through a round together. Each step of one number waits for the step before it, so
// the processor is only busy with several.
const Batch = 128

// Places replaces each number, which must be below n, by its place.
func (o *Order) Places(numbers []uint64) { o.permute(numbers, false) }

// Numbers replaces each place, which must be below n, by the number at it. It is the inverse of Places.
func (o *Order) Numbers(places []uint64) { o.permute(places, true) }

func (o *Order) permute(all []uint64, backward bool) {
	var other [Batch]uint64
	for batch := range slices.Chunk(all, Batch) {
		o.network(batch, other[:len(batch)], backward)
		for i := range batch {
			for batch[i] >= o.n {
				o.network(batch[i:i+1], other[:1], backward)
			}
		}
	}
}

// network applies all rounds to the numbers in a. b has room for their second halves.
func (o *Order) network(a, b []uint64, backward bool) {
	for i, x := range a {
		a[i], b[i] = x/o.size[1], x%o.size[1]
	}
	halves := [2][]uint64{a, b}
	for r := range o.keys {
		apply := add
		if backward {
			r, apply = len(o.keys)-1-r, subtract
		}
		apply(halves[r%2], halves[1-r%2], o.keys[r], o.size[r%2])
	}
	for i := range a {
		a[i] = a[i]*o.size[1] + b[i]
	}
}

// add is a round, and subtract undoes it.
func add(half, other []uint64, key, size uint64) {
	for i, x := range other[:len(half)] {
		half[i] = wrap(half[i]+random(x, key, size)-size, size)
	}
}

func subtract(half, other []uint64, key, size uint64) {
	for i, x := range other[:len(half)] {
		half[i] = wrap(half[i]-random(x, key, size), size)
	}
}

// wrap adds size to a negative difference. A branch for that could not be predicted.
func wrap(difference, size uint64) uint64 { return difference + size&uint64(int64(difference)>>63) }
