package storage

import (
	"cmp"
	"context"
	"os"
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

// EncryptionOf returns the rule of a context for an object. It is zero if the context has none.
func EncryptionOf(ctx context.Context, u URL) (best model.Encryption) {
	rules, _ := ctx.Value(encryptionKey{}).([]model.Encryption)
	for _, r := range rules {
		contains := r.Dir == "" || strings.HasPrefix(u.String(), r.Dir+"/")
		if contains && (best.Method == "" || len(r.Dir) > len(best.Dir)) {
			best = r
		}
	}
	return best
}

// The variables that choose the encryption of new objects in S3. They are those of delta-rs and Polars.
const (
	EncryptionEnv = "AWS_SERVER_SIDE_ENCRYPTION"
	KMSKeyEnv     = "AWS_SSE_KMS_KEY_ID"
)

// EncryptionOfEnv returns the rule of the environment, which is for all objects. It is zero if no variable is set. A
// failure is of ReasonUser.
func EncryptionOfEnv() (model.Encryption, error) {
	method, key := os.Getenv(EncryptionEnv), os.Getenv(KMSKeyEnv)
	switch lower := strings.ToLower(method); {
	case method == "" && key == "":
		return model.Encryption{}, nil
	case lower == "" || lower == model.ByKMS || lower == model.ByKMSTwice:
		return model.Encryption{Method: cmp.Or(lower, model.ByKMS), Key: key}, nil
	case !strings.EqualFold(method, model.ByS3):
		// The value is not shown, because it may be a key that was put into the wrong variable.
		return model.Encryption{}, model.Failf(model.ReasonUser, "%s has a value that is not supported: use %s, %s or %s",
			EncryptionEnv, model.ByKMS, model.ByKMSTwice, model.ByS3)
	case key != "":
		return model.Encryption{}, model.Failf(model.ReasonUser, "%s is %s, which takes no key: set it to %s, or unset %s",
			EncryptionEnv, model.ByS3, model.ByKMS, KMSKeyEnv)
	}
	return model.Encryption{Method: model.ByS3}, nil
}
