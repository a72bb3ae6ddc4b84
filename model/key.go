package model

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"strings"
)

// AppendsOnce reports whether the job is an append that stores its key in the output, so that it adds nothing when it
// is repeated. A job with New needs no key for that.
func (s *JobSpec) AppendsOnce() bool {
	return s.Key != "" && s.Mode == ModeAppend && !s.New && !s.Upserts()
}

// validateRefill checks the option Refill.
func (s *JobSpec) validateRefill(bad func(field, format string, a ...any)) {
	switch {
	case !s.Refill:
	case !s.AppendsOnce():
		bad("refill", "it loads the empty partitions of a key: it needs --mode append and --key, without --new")
	case s.NamesOutTable():
		bad("refill", "the keys of a table record no partitions: remove the option")
	}
}

// KeyHash returns the hash of the name and the key of a job. It is durable: outputs contain it. The default name
// counts as empty, because it depends on the path by which the output is reached.
func (s *JobSpec) KeyHash() string {
	name := s.Name
	if name == path.Base(s.Out) || name == "." || name == ".." {
		name = ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%s%s", len(name), name, s.Key))
	return hex.EncodeToString(sum[:16])
}

// AppendedBefore returns the reason why a repeated append has nothing to do.
func (s *JobSpec) AppendedBefore() string {
	return fmt.Sprintf("the rows of the name %q and the key %q were already appended to the output, so no rows are added",
		s.Name, s.Key)
}

// Repeats reports whether two jobs have a key, and the same output, name and key.
func (s *JobSpec) Repeats(earlier *JobSpec) bool {
	_, inCatalog := s.InCatalog(s.Out)
	sameOutput := outputOf(s.Out) == outputOf(earlier.Out) && (!inCatalog || s.Catalog == earlier.Catalog)
	return s.Key != "" && s.Key == earlier.Key && s.Name == earlier.Name && sameOutput
}

// outputOf returns the same text for all spellings of a path or a URL. It does not resolve links.
func outputOf(out string) string {
	scheme, rest, isURL := strings.Cut(out, "://")
	scheme = strings.ToLower(scheme)
	switch {
	case !isURL:
		return path.Clean(out)
	case scheme == "file":
		return path.Clean(strings.TrimPrefix(rest, "localhost"))
	}
	if store, bucket, key := SplitURL(out); store != "" {
		scheme, rest = store, bucket+"/"+key
	}
	return scheme + "://" + path.Clean(rest)
}
