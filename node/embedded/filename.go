package embedded

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
)

// neutralEnding matches the endings that name no format, such as those of result.tmp and sales.2026-01.
var neutralEnding = regexp.MustCompile(`(?i)^\.?(|tmp|temp|new|part|out|bin|dat|data|snappy|v?[0-9_-]+)$`)

// codecsByEnding has the compressions of text files.
var codecsByEnding = map[string]string{".gz": "gzip", ".gzip": "gzip", ".zst": "zstd", ".zstd": "zstd"}

func isText(f model.Format) bool {
	return f == model.FormatCSV || f == model.FormatNDJSON || f == model.FormatJSONArray
}

// applyName sets the format and the compression that the name of a single file states, unless the job has its own.
// file is spec.Out, or the target if that is a link.
func applyName(spec *model.JobSpec, file string) error {
	if !spec.HasOwnFormat() {
		named, err := formatOfName(spec.Out, file)
		if err != nil {
			return err
		}
		spec.Format = cmp.Or(named, spec.Format)
	}
	if textfile.TrimEnding(file) == file {
		return nil
	}
	codec, ok := codecsByEnding[strings.ToLower(filepath.Ext(file))]
	if !ok || !isText(spec.Format) {
		return model.Failf(model.ReasonUser,
			"output %s: want a name such as result.csv.gz or result.ndjson.zst for a compressed file", spec.Out)
	}
	if spec.Compression == "keep" {
		spec.Compression = codec
	}
	return nil
}

// codecMismatch describes a compression of text that contradicts the name of the file, by which other programs select
// the codec; "" if they agree. given is the name that the user has written, which can be a link to spec.Out.
func codecMismatch(spec *model.JobSpec, given string) string {
	if !isText(spec.Format) || spec.Compression == "keep" {
		return ""
	}
	plain := textfile.TrimEnding(spec.Out)
	if _, namesFormat := formats.OfOutput(plain); !namesFormat && plain == spec.Out {
		return ""
	}
	agrees := func(name string) bool { return strings.HasPrefix(spec.Compression, textfile.CodecOf(name)) }
	if agrees(spec.Out) || agrees(given) {
		return ""
	}
	for _, ending := range []string{"", ".gz", ".zst"} {
		if agrees(plain + ending) {
			return fmt.Sprintf("output %s: the name does not show --compression %s, so other programs cannot read the "+
				"file: name it %s, or leave the option out", given, spec.Compression, filepath.Base(plain)+ending)
		}
	}
	return "" // the job refuses this codec for text
}

// formatOfName returns the format that the ending of a file states, or else that of the link to it; "" if neither
// states one. The ending of another format is an error: programs would take the file for something that it is not.
func formatOfName(link, file string) (model.Format, error) {
	var unknown string
	for _, name := range []string{file, link} {
		if known, ok := formats.OfOutput(name); ok {
			return known, nil
		}
		if ending := filepath.Ext(textfile.TrimEnding(name)); !neutralEnding.MatchString(ending) {
			unknown = ending
		}
	}
	if unknown == "" {
		return "", nil
	}
	return "", model.Failf(model.ReasonUser, "output %s: Sluice cannot write files with the extension %s: use "+
		".parquet, .csv, .tsv, .ndjson, .json or .arrow (spreadsheet programs open .csv), or choose the format with "+
		"--format",
		link, unknown)
}
