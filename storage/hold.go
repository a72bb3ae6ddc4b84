package storage

// Hold is the reason why a store refuses to delete an object, as far as a listing shows it. A listing of S3 shows none.
type Hold uint8

// The holds. The zero value is none.
const (
	Leased    Hold = iota + 1 // by another program
	OnHold                    // until somebody releases the hold
	Retention                 // until a time that has not come yet
)

// String returns the words that follow the name of the object in a message.
func (h Hold) String() string {
	return [...]string{"has no hold", "has a lease", "has a hold", "is retained by a policy"}[h]
}
