package model

import "slices"

// The values of the header x-amz-server-side-encryption.
const (
	ByS3       = "AES256"
	ByKMS      = "aws:kms"
	ByKMSTwice = "aws:kms:dsse"
)

// Encryption specifies how S3 encrypts the new objects below a directory. It contains no secret.
type Encryption struct {
	// Dir is a URL in its normal form, without '/' at its end, or "" for all objects. The longest one that contains an
	// object applies.
	Dir string `json:"dir"`
	// Method is ByS3, ByKMS or ByKMSTwice.
	Method string `json:"method"`
	// Key is the id, the ARN or the alias of a key of KMS; "" for the default key.
	Key string `json:"key,omitempty"`
	// Inherited states that Key is that of the files which the job writes again. It applies only to what tasks write:
	// readers of other partitions may lack the key, and need the markers of the dataset or the log of the table.
	Inherited bool `json:"inherited,omitempty"`
}

// TaskEncryption returns how the objects that tasks write are encrypted.
func (c *JobConf) TaskEncryption() []Encryption {
	if c.ToTable == nil {
		return slices.Clone(c.OutEncryption)
	}
	return slices.Concat(c.ToTable.Encryption, c.OutEncryption)
}

// Encryption returns how the other objects of the job are encrypted.
func (c *JobConf) Encryption() []Encryption {
	return slices.DeleteFunc(c.TaskEncryption(), func(e Encryption) bool { return e.Inherited })
}
