package storage

import (
	"context"
	"strings"

	"github.com/sluice-engine/sluice/model"
)

type encryptionKey struct{}

// WithEncryption returns a context whose requests create objects with some rules of encryption. The rules belong to the
// context and not to a Bucket, because the jobs of a process share their buckets.
func WithEncryption(ctx context.Context, rules []model.Encryption) context.Context {
	if len(rules) == 0 {
		return ctx
	}
	return context.WithValue(ctx, encryptionKey{}, rules)
}

// EncryptionOf returns the rule of a context for an object. It is zero if the default of the bucket applies.
func EncryptionOf(ctx context.Context, u URL) (best model.Encryption) {
	rules, _ := ctx.Value(encryptionKey{}).([]model.Encryption)
	for _, r := range rules {
		if len(r.Dir) > len(best.Dir) && strings.HasPrefix(u.String(), r.Dir+"/") {
			best = r
		}
	}
	return best
}
