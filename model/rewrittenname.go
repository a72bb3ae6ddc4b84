package model

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// A plain file that loses rows keeps its name, with the UUID of the job before the ending. So it stays at its place
// among the other files, and keeps its bucket and the words by which readers select it.

// maxNameBytes is the limit of most file systems.
const maxNameBytes = 255

var (
	// parquetEnding matches the extension, with a codec before it as Spark writes it, or after it as users of pandas do.
	parquetEnding = regexp.MustCompile(
		`(?i)(\.(?:snappy|gz|gzip|zstd|zst|lz4|lz4raw|lz4hadoop|br|brotli))?(\.(?:parquet|parq|pq|pqt))` +
			`(\.(?:snappy|gz|gzip|zstd|zst))?$`)
	// rewriteMark matches what RewrittenName adds before the ending.
	rewriteMark = regexp.MustCompile(`\.` + uuidtext.Pattern + `(-[0-9a-f]{16})?$`)
)

// splitName returns the ending of a file name, and the text before it without the mark of a rewrite.
func splitName(name string) (stem, ending string) {
	ending = parquetEnding.FindString(name)
	return rewriteMark.ReplaceAllString(strings.TrimSuffix(name, ending), ""), ending
}

// OriginalName returns a file name without the part that RewrittenName has added.
func OriginalName(name string) string {
	stem, ending := splitName(name)
	return stem + ending
}

// RewrittenName returns the name of the file that replaces a plain file; see PartitionFile. codec is nil if the codec
// stays, and else its new ending, such as ".zstd" or "". The format is durable.
//
// Different names have different results. If a part of the old name is replaced, such as the UUID of an earlier
// rewrite, a hash of the whole name follows the UUID: a program can have written the original name again.
func RewrittenName(name, uuid string, codec *string) string {
	stem, ending := splitName(name)
	if parts := parquetEnding.FindStringSubmatch(ending); codec != nil && parts != nil && ending != parts[2] {
		ending = *codec + parts[2]
	}
	rest := "." + uuid + ending
	if stem+ending == name && len(stem)+len(rest) <= maxNameBytes {
		return stem + rest
	}
	sum := sha256.Sum256([]byte(name))
	rest = fmt.Sprintf(".%s-%x%s", uuid, sum[:8], ending)
	if room := maxNameBytes - len(rest); len(stem) > room {
		stem = strings.ToValidUTF8(stem[:room], "")
	}
	return stem + rest
}
