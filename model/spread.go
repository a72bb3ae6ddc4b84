package model

import "github.com/zeebo/xxh3"

// Ring is the number of buckets over which the numbered partitions of all directories are spread; see
// Partitioning.Spread. The path of a directory chooses the bucket of its partition 0, and the other numbers follow it,
// continuing at bucket 0 after the last one. So the key of a partition still determines its number. With the Ring 0,
// the bucket is the number.
type Ring uint32

// Ring returns the ring of a partitioning.
func (p Partitioning) Ring() Ring {
	if p.Spread == 0 {
		return 0
	}
	return Ring(p.NumBuckets())
}

// Bucket returns the bucket of a numbered partition in a directory. It is part of the durable format. It uses the low
// bits of the hash, because the high ones choose the number of a directory whose partitions are merged.
func (r Ring) Bucket(number uint32, path string) uint32 {
	if r == 0 || path == "" {
		return number
	}
	return r.After(uint32(xxh3.HashString(path))%uint32(r), number)
}

// After returns the bucket of a number in the directory whose partition 0 has the bucket first.
func (r Ring) After(first, number uint32) uint32 {
	if r == 0 {
		return number
	}
	return (first + number) % uint32(r)
}

// WithNumber returns the key of a partition as users know it: with its number in place of its bucket.
func (r Ring) WithNumber(k PartitionKey) PartitionKey {
	k.Bucket = r.After(uint32(r)-r.Bucket(0, k.Path), k.Bucket)
	return k
}
