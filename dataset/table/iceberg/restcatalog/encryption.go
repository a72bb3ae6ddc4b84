package restcatalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// customerKey is the s3.sse.type for a key that the client sends with each request. Executors could get it only with
	// the plan, which contains no secrets.
	customerKey = "custom"
	// The values of the header x-amz-server-side-encryption.
	byS3, byKMS, byKMSTwice = "AES256", "aws:kms", "aws:kms:dsse"
)

// methods has the header for each value of s3.sse.type (Java) and s3.server-side-encryption (pyiceberg), in lower case.
var methods = map[string]string{
	"none": "", "s3": byS3, "aes256": byS3, "kms": byKMS, byKMS: byKMS, "dsse-kms": byKMSTwice, byKMSTwice: byKMSTwice,
}

// googleKeys are the properties that specify a key for new objects in Google's store.
var googleKeys = []string{"gcs.encryption-key", "gcs.kms-key-name"}

// Encryption returns how new objects in the directories of the table must be encrypted. The error names a property that
// cannot be followed. ofTable are the properties of the table, which pyiceberg also passes to its stores. They have the
// least precedence, so that a writer of the table cannot weaken what the catalog specifies.
func (c *Client) Encryption(ofTable map[string]string, dirs ...string) (rules []model.Encryption, err error) {
	h := c.lastHandout()
	for _, dir := range dirs {
		u, err := storage.ParseURL(strings.TrimRight(dir, "/"))
		if err != nil || h == nil {
			continue // it is local
		}
		layers := slices.Insert(c.layers(h, u), 0, ofTable)
		rule := model.Encryption{Dir: strings.TrimSuffix(u.String(), "/")}
		switch u.Scheme {
		case storage.S3:
			rule.Method, rule.Key, err = encryptionOfS3(layers)
		case storage.GCS:
			if name, _ := lastOf(layers, googleKeys...); name != "" {
				err = fmt.Errorf("%s is not supported: give the bucket a default key instead", name)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("new files cannot be encrypted as the catalog specifies: %w", err)
		}
		if rule.Method != "" && !slices.Contains(rules, rule) {
			rules = append(rules, rule)
		}
	}
	return rules, nil
}

// encryptionOfS3 returns the fields of model.Encryption. An error contains no key, because that can be a secret.
func encryptionOfS3(layers []map[string]string) (method, key string, err error) {
	typeName, kind := lastOf(layers, "s3.sse.type", "s3.server-side-encryption")
	keyName, key := lastOf(layers, "s3.sse.key", "s3.sse-kms-key-id")
	method, known := methods[strings.ToLower(kind)]
	switch {
	case kind == "" && keyName == "s3.sse.key":
		return "", "", fmt.Errorf("%s has no s3.sse.type: set that to kms if it is a key of KMS", keyName)
	case kind == "" && key != "":
		return byKMS, key, nil
	case kind != "" && !known:
		return "", "", fmt.Errorf("%s %s is not supported, only kms, dsse-kms and s3 are", typeName, kind)
	case method == byKMS || method == byKMSTwice:
		return method, key, nil
	}
	return method, "", nil
}

// lastOf returns the property with one of some names that takes precedence; "" if none is set.
func lastOf(layers []map[string]string, names ...string) (name, value string) {
	for _, p := range slices.Backward(layers) {
		for _, name := range names {
			if value := strings.TrimSpace(p[name]); value != "" {
				return name, value
			}
		}
	}
	return "", ""
}
