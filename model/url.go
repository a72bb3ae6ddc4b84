package model

import (
	"regexp"
	"strings"
)

// The schemes of object stores, in their normal form.
const (
	SchemeS3    = "s3"
	SchemeGCS   = "gs"
	SchemeAzure = "azblob"
)

// schemes maps each accepted scheme to its normal form. The others are those of Hadoop, fsspec and DuckDB.
var schemes = map[string]string{
	SchemeS3: SchemeS3, "s3a": SchemeS3, "s3n": SchemeS3,
	SchemeGCS: SchemeGCS, "gcs": SchemeGCS,
	SchemeAzure: SchemeAzure, "az": SchemeAzure, "abfs": SchemeAzure, "abfss": SchemeAzure, "wasb": SchemeAzure,
	"wasbs": SchemeAzure, "azure": SchemeAzure,
}

// azureHost matches the host of an Azure account. The name of a container has no dots.
var azureHost = regexp.MustCompile(`(?i)^[a-z0-9]+\.(blob|dfs)\.[a-z0-9.-]+$`)

// SplitURL returns the parts of an object store's URL in their normal form, as far as that does not depend on the
// environment. scheme is "" for any other text. An Azure bucket can name its account, as container@host or as
// host/container. The result has the first form, with the host of the blob service in lower case.
func SplitURL(url string) (scheme, bucket, key string) {
	written, rest, isURL := strings.Cut(url, "://")
	if !isURL {
		return "", "", ""
	}
	scheme = schemes[strings.ToLower(written)]
	bucket, key, _ = strings.Cut(rest, "/")
	if scheme == SchemeAzure && azureHost.MatchString(bucket) {
		if container, below, _ := strings.Cut(key, "/"); container != "" {
			bucket, key = container+"@"+bucket, below
		}
	}
	if container, host, named := strings.Cut(bucket, "@"); named && scheme == SchemeAzure {
		bucket = container + "@" + strings.Replace(strings.ToLower(host), ".dfs.", ".blob.", 1)
	}
	return scheme, bucket, key
}
