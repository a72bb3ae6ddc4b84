package model

import "slices"

// The methods of encryption. Those of S3 are the values of the header x-amz-server-side-encryption.
const (
	ByS3        = "AES256"
	ByKMS       = "aws:kms"
	ByKMSTwice  = "aws:kms:dsse"
	ByGoogleKMS = "google:kms"
	ByScope     = "azure:scope"
)

// Encryption specifies how a store encrypts the new objects below a directory. It contains no secret.
type Encryption struct {
	// Dir is a URL in its normal form, without '/' at its end, or "" for all objects in the store of Method. The longest
	// one that contains an object applies.
	Dir string `json:"dir"`
	// Method is ByS3, ByKMS, ByKMSTwice, ByGoogleKMS or ByScope.
	Method string `json:"method"`
	// Key names a key of KMS, or an encryption scope of Azure; "" for the default key.
	Key string `json:"key,omitempty"`
	// Inherited states that Key is that of stored files, and that nobody has asked for it.
	Inherited bool `json:"inherited,omitempty"`
}

// Scheme returns the store that has the method.
func (e Encryption) Scheme() string {
	switch e.Method {
	case ByGoogleKMS:
		return SchemeGCS
	case ByScope:
		return SchemeAzure
	}
	return SchemeS3
}

// KeptKeys specifies how new data files get the encryption keys and tags of stored ones. Other objects never do:
// readers of one partition may lack the key of another, and need the markers of the dataset or the log of the table.
type KeptKeys struct {
	// Partitions has the keys of the files that the job writes again, ordered by Dir. Here Dir is no URL, but the part of
	// a partition's path that By selects.
	Partitions []Encryption `json:"partitions,omitempty"`
	// By are the partition columns that determine the key, unless WholePath is set.
	By        []string `json:"by,omitempty"`
	WholePath bool     `json:"whole_path,omitempty"`
	// Search is the URL of the dataset in which tasks look up the keys of other partitions; "" if these get none.
	Search string `json:"search,omitempty"`
	// Tags has the partitions with other tags than OtherTags, in the order and the form of Partitions.
	Tags      []KeptTags `json:"tags,omitempty"`
	OtherTags string     `json:"other_tags,omitempty"`
	// SearchesTags states that the job replaces the partitions that get rows, so that tasks look up their tags in Search.
	SearchesTags bool `json:"searches_tags,omitempty"`
}

// KeptTags are the tags for the new files of a partition, as the query of a URL.
type KeptTags struct {
	Dir  string `json:"dir"`
	Tags string `json:"tags"`
}

// Encryption returns the stated rules for the objects of the job.
func (c *JobConf) Encryption() []Encryption {
	if c.ToTable == nil {
		return c.OutEncryption
	}
	return slices.Concat(c.ToTable.Encryption, c.OutEncryption)
}
