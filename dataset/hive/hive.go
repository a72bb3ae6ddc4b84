// Package hive reads and writes the names of the directories of a partitioned data set, "column=value", as Hive and
// Spark do.
package hive

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/model"
)

// DefaultPartition is the value in the name of the directory for rows whose partition value is null.
const DefaultPartition = "__HIVE_DEFAULT_PARTITION__"

// MaxName is the longest directory name, in bytes, that file systems accept.
const MaxName = 255

const hexDigits = "0123456789ABCDEF"

// escaped contains the characters that Spark escapes (org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils). NUL
// is refused earlier.
var escaped = func() (set [utf8.RuneSelf]bool) {
	for c := range 0x20 {
		set[c] = true
	}
	for _, c := range "\"#%'*/:=?\\{[]^\x7f" {
		set[c] = true
	}
	return set
}()

// AppendEscaped appends s and writes bytes that cannot be in a directory name as %XX, as Spark does. Bytes that are not
// valid UTF-8 are written as %XX as well, although Spark cannot store them. So the result is always valid UTF-8, and
// different values have different names.
func AppendEscaped(dst, s []byte) []byte {
	for len(s) > 0 {
		c := s[0]
		if c < utf8.RuneSelf {
			if escaped[c] {
				dst = append(dst, '%', hexDigits[c>>4], hexDigits[c&15])
			} else {
				dst = append(dst, c)
			}
			s = s[1:]
			continue
		}
		r, n := utf8.DecodeRune(s)
		if r == utf8.RuneError && n == 1 {
			dst = append(dst, '%', hexDigits[c>>4], hexDigits[c&15])
		} else {
			dst = append(dst, s[:n]...)
		}
		s = s[n:]
	}
	return dst
}

// Dir returns the name of the directory for a partition value. It is the name that Spark uses, with two exceptions. The
// text __HIVE_DEFAULT_PARTITION__ is written as %5F_HIVE_DEFAULT_PARTITION__, so that readers do not return null for
// it. A '.' at the beginning of a column name is written as %2E, because readers ignore hidden directories. An empty
// text gets the name column=, which Spark does not write.
//
// If no file system accepts the name, the error is a *model.Failure of ReasonUser.
func Dir(column string, value []byte, null bool) (string, error) {
	if column == "" {
		return "", model.Failf(model.ReasonUser, "a partition column has an empty name: rename it")
	}
	valueHasNUL := !null && bytes.IndexByte(value, 0) >= 0
	if strings.IndexByte(column, 0) >= 0 || valueHasNUL {
		return "", model.Failf(model.ReasonUser,
			"partition column %q: value %q contains a NUL byte, which no directory name can: "+
				"partition by another column", column, model.Value(brief.Value(value)))
	}
	name := make([]byte, 0, len(column)+1+max(len(value), len(DefaultPartition)))
	if column[0] == '.' {
		name = append(name, "%2E"...)
		name = AppendEscaped(name, []byte(column[1:]))
	} else {
		name = AppendEscaped(name, []byte(column))
	}
	name = append(name, '=')
	switch {
	case null:
		name = append(name, DefaultPartition...)
	case string(value) == DefaultPartition:
		name = append(name, "%5F"...)
		name = append(name, DefaultPartition[1:]...)
	default:
		name = AppendEscaped(name, value)
	}
	if len(name) > MaxName {
		return "", model.Failf(model.ReasonUser,
			"partition column %q: value %q makes a directory name of %d bytes, and file systems "+
				"take %d: partition by another column", column, model.Value(brief.Value(value)), len(name), MaxName)
	}
	return string(name), nil
}

// ParseDir parses a directory name that Dir, Spark or Hive has written. ok is false if it does not have the form
// column=value. A '%' without two hexadecimal digits is not an escape. The value may contain any byte, '/' and NUL
// included, so it must never be used as a path.
func ParseDir(dir string) (column, value string, null, ok bool) {
	column, value, ok = strings.Cut(dir, "=")
	if !ok || column == "" || strings.IndexByte(dir, '/') >= 0 {
		return "", "", false, false
	}
	if value == DefaultPartition {
		return unescape(column), "", true, true
	}
	return unescape(column), unescape(value), false, true
}

func unescape(s string) string {
	if strings.IndexByte(s, '%') < 0 {
		return s
	}
	var b strings.Builder
	b.Grow(len(s))
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			hi, ok1 := nibble(s[i+1])
			lo, ok2 := nibble(s[i+2])
			if ok1 && ok2 {
				b.WriteByte(hi<<4 | lo)
				i += 2
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}

func nibble(c byte) (byte, bool) {
	switch {
	case c >= '0' && c <= '9':
		return c - '0', true
	case c >= 'A' && c <= 'F':
		return c - 'A' + 10, true
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10, true
	}
	return 0, false
}

// Renamed returns a path in whose directories named column=value the columns have other names.
func Renamed(relPath string, rename func(column string) string) string {
	names := strings.Split(relPath, "/")
	for i, dir := range names[:len(names)-1] {
		if column, _, _, ok := ParseDir(dir); ok && rename(column) != column {
			_, value, _ := strings.Cut(dir, "=")
			names[i] = string(AppendEscaped(nil, []byte(rename(column)))) + "=" + value
		}
	}
	return strings.Join(names, "/")
}
