package page

import (
	"math/rand/v2"
	"testing"
)

func TestVectorsChooseTheSameNumbers(t *testing.T) {
	checkChosen[uint32](t)
	checkChosen[uint64](t)
}

func checkChosen[T uint32 | uint64](t *testing.T) {
	rng, numbers := rand.New(rand.NewPCG(1, 2)), make([]T, 64)
	for range 1000 {
		for i := range numbers {
			numbers[i] = T(rng.Uint64() >> rng.IntN(64))
		}
		if got, ok := chooseInVectors(numbers); ok && got != choose(numbers) {
			t.Fatalf("of %x got %b, want %b", numbers, got, choose(numbers))
		}
	}
}
