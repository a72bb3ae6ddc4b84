package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
)

// Schemes of the stores.
const (
	S3    = model.SchemeS3
	GCS   = model.SchemeGCS
	Azure = model.SchemeAzure
	HTTP  = "http"
	HTTPS = "https"
	file  = "file"
)

// URL identifies an object, or a prefix of objects. It has no escape sequences: everything after the bucket is the key,
// byte for byte, including '%', '?' and '#'.
type URL struct {
	Scheme string // S3, GCS or Azure; or HTTP or HTTPS, whose Bucket is the host
	Bucket string // for Azure the container, followed by @host unless it is in the configured Account
	Key    string // without the leading '/'; may be empty
}

func (u URL) String() string { return u.Scheme + "://" + u.Bucket + "/" + u.Key }

// maxKeyBytes limits keys to the length that S3 and GCS allow. Azure allows the same number of characters.
const maxKeyBytes = 1024

// IsURL reports whether a path in a job begins with a scheme, so that it is not a local path.
func IsURL(path string) bool {
	scheme, _, found := strings.Cut(path, "://")
	if !found || scheme == "" {
		return false
	}
	for _, c := range scheme {
		if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '+' && c != '-' && c != '.' {
			return false
		}
	}
	return true
}

// LocalPath returns the local path for a file:// URL or a path without a scheme. ok is false for the URL of an object
// store. A file:// URL with a host is an error, and so is a URL that has lost a slash.
func LocalPath(path string) (local string, ok bool, err error) {
	if !IsURL(path) {
		if err := refuseCleanedURL(path); err != nil {
			return "", false, err
		}
		return path, true, nil
	}
	rest, ok := strings.CutPrefix(path, file+"://")
	if !ok {
		return "", false, nil
	}
	rest = "/" + strings.TrimPrefix(strings.TrimPrefix(rest, "localhost/"), "/")
	if host, _, _ := strings.Cut(strings.TrimPrefix(path, file+"://"), "/"); host != "" && host != "localhost" {
		return "", false, model.Failf(model.ReasonUser,
			"%s: write a file URL with three slashes and without a host: file:///dir/name", path)
	}
	return rest, true, nil
}

// knownSchemes are the schemes that programs for data lakes use.
var knownSchemes = []string{S3, "s3a", "s3n", GCS, "gcs", Azure, "az", "azure", "abfs", "abfss", "wasb", "wasbs",
	"adl", "hdfs", "dbfs", "oss", "r2", HTTP, HTTPS, file}

// refuseCleanedURL returns an error for a URL that a program has treated as a local path: normpath makes s3:/lake of
// s3://lake, and abspath puts the current directory before that. A job would create a directory named "s3:". Such a
// directory can be used if it exists, and if the path does not begin with its name.
func refuseCleanedURL(path string) error {
	if _, isObject := FromPath(path); isObject || !strings.Contains(path, ":/") {
		return nil
	}
	end := 0 // of the directories that were examined
	for dir := range strings.SplitAfterSeq(path, "/") {
		end += len(dir)
		scheme, ok := strings.CutSuffix(strings.ToLower(dir), ":/")
		if !ok || !slices.Contains(knownSchemes, scheme) {
			continue
		}
		if _, err := os.Stat(path[:end]); end > len(dir) && !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		url := scheme + "://" + path[end:]
		if scheme == file {
			url = "file:///" + path[end:]
		}
		return model.Failf(model.ReasonUser,
			"%s looks like a URL that has lost a slash: write %s; for a local directory named %s, create it and begin the path with ./ or /", path, url, strings.TrimSuffix(dir, "/"))
	}
	return nil
}

// Absolute returns a path of a job in a form that is valid in every process: the normalized URL of an object store, or
// the absolute path of a local file.
func Absolute(path string) (string, error) {
	local, ok, err := LocalPath(path)
	if err != nil {
		return "", err
	}
	if ok {
		abs, err := filepath.Abs(local)
		if err != nil {
			return "", model.Failf(model.ReasonUser, "%s: %w", path, err)
		}
		return abs, nil
	}
	u, err := ParseURL(path)
	if err != nil {
		return "", err
	}
	return u.String(), nil
}

// withAccount matches an Azure bucket that names the host of its account.
var withAccount = regexp.MustCompile(`^([^?#@:%]+)@([a-z0-9-]+(?:\.[a-z0-9-]+)+)$`)

// ParseURL parses the URL of an object store. All spellings of a place have the same result: other schemes, such as
// s3a:// and abfss://, are converted, and the host of the configured Azure account is removed.
func ParseURL(s string) (URL, error) {
	written, _, found := strings.Cut(s, "://")
	if !found {
		return URL{}, model.Failf(model.ReasonUser, "%s is not a URL: it has no scheme, such as s3://", s)
	}
	if weburl.Is(s) {
		return parseWeb(s)
	}
	var u URL
	u.Scheme, u.Bucket, u.Key = model.SplitURL(s)
	if u.Scheme == "" {
		return URL{}, model.Failf(model.ReasonUser, "%s: unknown scheme %q; use s3, gs, azblob, az, abfss, wasbs or file", s,
			written)
	}
	if u.Bucket == "" {
		return URL{}, model.Failf(model.ReasonUser, "%s has no bucket; write %s://bucket/key", s, u.Scheme)
	}
	if problem := u.normalizeBucket(); problem != "" {
		return URL{}, model.Failf(model.ReasonUser, "%s: %s", s, problem)
	}
	if len(u.Key) > maxKeyBytes {
		return URL{}, model.Failf(model.ReasonUser, "%s: a key of %d bytes is longer than the %d that stores take", s,
			len(u.Key), maxKeyBytes)
	}
	return u, nil
}

// parseWeb accepts only inputs that the user has named, and the places around them where a plan looks for tables. So
// the metadata of a table cannot send Sluice to a server.
func parseWeb(s string) (URL, error) {
	scheme, rest, _ := strings.Cut(s, "://")
	host, key, _ := strings.Cut(rest, "/")
	if !weburl.HasHost(scheme, host) {
		return URL{}, model.Failf(model.ReasonUser, "an http(s) URL can only be an input file of a job; use s3, gs, "+
			"azblob, az, abfss, wasbs or file")
	}
	return URL{Scheme: scheme, Bucket: host, Key: key}, nil
}

// normalizeBucket removes the host of the configured Azure account, or returns what is wrong with the bucket. The text
// does not repeat the bucket: a password in it is recognized and removed only in a whole URL.
func (u *URL) normalizeBucket() (problem string) {
	i := strings.IndexAny(u.Bucket, "?#@:%")
	if i < 0 {
		return ""
	}
	problem = fmt.Sprintf("a text with %q is not a bucket name; ", u.Bucket[i:i+1])
	switch u.Scheme {
	case S3:
		return problem + "set the endpoint and the region by options or AWS_ENDPOINT_URL and AWS_REGION, not in the URL"
	case GCS:
		return problem + "write gs://bucket/key"
	}
	parts := withAccount.FindStringSubmatch(u.Bucket)
	if parts == nil {
		return problem + "write abfss://container@account.dfs.core.windows.net/key or az://container/key, and set " +
			"another endpoint by AZURE_STORAGE_DOMAIN"
	}
	if AzureAccount().hasHost(parts[2]) {
		u.Bucket = parts[1]
	}
	return ""
}

// Hadoop returns the URL as Hadoop and Spark write it. ok is false for an Azure account whose name is not known.
func (u URL) Hadoop() (url string, ok bool) {
	switch u.Scheme {
	case S3:
		u.Scheme = "s3a"
	case Azure:
		container, host, named := strings.Cut(u.Bucket, "@")
		if !named {
			account := AzureAccount()
			if account.Name == "" {
				return "", false
			}
			host = account.Host()
		}
		u.Scheme, u.Bucket = "abfss", container+"@"+strings.Replace(host, ".blob.", ".dfs.", 1)
	}
	return u.String(), true
}

// Path returns the URL as an absolute path, /s3:/bucket/key, for code that uses package filepath.
func (u URL) Path() string { return "/" + u.Scheme + ":/" + u.Bucket + "/" + u.Key }

// FromPath returns the URL for a result of URL.Path, or for a URL. ok is false for a local path.
func FromPath(path string) (URL, bool) {
	if IsURL(path) {
		u, err := ParseURL(path)
		return u, err == nil
	}
	for _, scheme := range []string{S3, GCS, Azure, HTTP, HTTPS} {
		if rest, ok := strings.CutPrefix(path, "/"+scheme+":/"); ok {
			u := URL{Scheme: scheme}
			u.Bucket, u.Key, _ = strings.Cut(rest, "/")
			return u, true
		}
	}
	return URL{}, false
}
