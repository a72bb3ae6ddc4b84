package sink

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/model"
)

// plainCharacters are those that no program escapes in a URI, as a class of a regular expression.
const plainCharacters = `A-Za-z0-9._-`

var (
	plainName         = regexp.MustCompile(`^[=` + plainCharacters + `]*$`)
	notPlain          = regexp.MustCompile(`[^` + plainCharacters + `]+`)
	notPlainInPattern = regexp.MustCompile(`[^{}=` + plainCharacters + `]+`)
)

// maxPlainText limits the readable part of a name that plainDirectory replaces, in bytes.
const maxPlainText = 64

// plainDirectory returns a directory for a partition that needs no escape in a URI. A name such as day=2026-03-01
// stays. A name such as tenant=acme~eu becomes tenant-acme-eu-HASH. That name has no '=', so that a program which takes
// values from directories finds no wrong value in it.
func plainDirectory(partition string) string {
	names := strings.Split(partition, "/")
	for i, name := range names {
		if plainName.MatchString(name) && len(name) <= maxTableName {
			continue
		}
		column, value, _, _ := hive.ParseDir(name) // the hash alone is a name, too
		text := withoutSigns(notPlain.ReplaceAllString(column+" "+value, "-"))
		text = strings.TrimRight(text[:min(len(text), maxPlainText)], "-")
		names[i] = withoutSigns(fmt.Sprintf("%s-%08x", text, uint32(xxh3.HashString(name))))
	}
	return strings.Join(names, "/")
}

// plainPattern returns a pattern for names of files that need no escape in a URI.
func plainPattern(p model.FileName) model.FileName {
	return model.FileName(withoutSigns(notPlainInPattern.ReplaceAllString(string(p), "-")))
}

// withoutSigns removes the characters from the beginning of a name that would hide it, or make it look like a flag.
func withoutSigns(name string) string { return strings.TrimLeft(name, "._-") }
