package delta

import (
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

var absolutePath = lazy.Regexp(`^([a-zA-Z][a-zA-Z0-9+.-]*:)?/`)

// locate returns the location of a path of the log, which is a URI: relative to dir, or absolute.
func locate(dir, spelled string) (string, error) {
	decoded, err := url.PathUnescape(spelled)
	if err != nil {
		return "", fmt.Errorf("the path %q is no URI: %w", spelled, err)
	}
	if !absolutePath().MatchString(spelled) {
		return join(dir, decoded), nil
	}
	if u, remote := storage.FromPath(dir); remote && strings.HasPrefix(decoded, "/") {
		u.Key = decoded[1:] // a path without a scheme is in the table's file system
		return u.String(), nil
	}
	if table.IsRelative(decoded) { // no reader of Delta looks in the current directory
		return "", model.Failf(model.ReasonUser, "the table names the location %q, which is not absolute", decoded)
	}
	return table.Canonical(decoded)
}

// join returns the location of a name below a directory.
func join(dir string, names ...string) string {
	u, remote := storage.FromPath(dir)
	if !remote {
		return path.Join(dir, path.Join(names...))
	}
	u.Key = path.Join("/", u.Key, path.Join(names...))[1:]
	return u.String()
}

// below returns the path of a location in a directory. ok is false if it is located elsewhere.
func below(dir, location string) (relative string, ok bool) {
	return strings.CutPrefix(location, strings.TrimSuffix(dir, "/")+"/")
}

// unescaped are the characters, other than letters and digits, that spell leaves unchanged: those that deltalake leaves
// unchanged, without the colon, which would end the scheme of a URI.
const unescaped = "/-._~=!$&'()+,;@"

// spell returns the path of a file in the table as the log contains it, which is a URI (PROTOCOL.md, "Add File and
// Remove File").
//
// deltalake and Trino decode a path, and encode it again by their own rules when they remove the file. Readers compare
// paths without decoding them, so a remove with another spelling leaves the file in the table. Tasks therefore choose
// paths that need no escape (table.Snapshot.PlainNames). Only the files of executors of 0.4.0 can need one.
func spell(relative string) string {
	var out strings.Builder
	for _, c := range []byte(relative) {
		letter := 'a' <= c|0x20 && c|0x20 <= 'z'
		digit := '0' <= c && c <= '9'
		if letter || digit || strings.IndexByte(unescaped, c) >= 0 {
			out.WriteByte(c)
		} else {
			fmt.Fprintf(&out, "%%%02X", c)
		}
	}
	return out.String()
}

// hasEscapedTilde reports whether a path of the log has the spelling that Sluice 0.4.0 gave to a tilde. Other writers
// do not repeat it in a remove.
func hasEscapedTilde(spelled string) bool {
	return strings.Contains(spelled, "%7E") || strings.Contains(spelled, "%7e")
}

// fileKey is the hash of a path, or of a logical file.
type fileKey = xxh3.Uint128

var escape = lazy.Regexp(`%[0-9a-fA-F]{2}`)

// uri returns the path of a file in the form in which the reference implementation compares it: not decoded, but with
// one spelling of escapes and of local absolute paths.
func (f *logicalFile) uri() string {
	uri := f.Path
	if rest, ok := strings.CutPrefix(uri, "file://"); ok && strings.HasPrefix(rest, "/") {
		uri = rest
	} else if strings.HasPrefix(uri, "file:/") {
		uri = uri[len("file:"):]
	}
	if strings.Contains(uri, "%") {
		uri = escape().ReplaceAllStringFunc(uri, strings.ToUpper)
	}
	return uri
}

// key identifies a logical file: a data file together with its deletion vector.
func (f *logicalFile) key() fileKey { return xxh3.HashString128(f.uri() + "\n" + f.Vector.id()) }
