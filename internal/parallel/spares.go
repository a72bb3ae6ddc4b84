package parallel

import (
	"cmp"
	"slices"
	"sync"
)

// Spares has values that are not in use, so that their memory can be used again. Unlike a sync.Pool it keeps them until
// it is dropped itself. The zero value is empty.
type Spares[T any] struct {
	mu   sync.Mutex // guards free
	free []*T
}

// Get removes and returns a value, or returns nil if there is none.
func (s *Spares[T]) Get() *T {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := len(s.free) - 1
	if last < 0 {
		return nil
	}
	v := s.free[last]
	s.free[last] = nil
	s.free = s.free[:last]
	return v
}

// Take is Get, except that it returns a new value if there is none.
func (s *Spares[T]) Take() *T {
	if v := s.Get(); v != nil {
		return v
	}
	return new(T)
}

// LargestFirst removes and returns all values, in the order of their sizes.
func (s *Spares[T]) LargestFirst(size func(*T) int64) []*T {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.free
	s.free = nil
	slices.SortFunc(all, func(a, b *T) int { return cmp.Compare(size(b), size(a)) })
	return all
}

// Put adds a value. If there are most values already, it is dropped; 0 means no limit.
func (s *Spares[T]) Put(v *T, most int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if most == 0 || len(s.free) < most {
		s.free = append(s.free, v)
	}
}
