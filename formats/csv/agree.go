package csv

import (
	"context"
	"runtime"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// All files of an input are read in one way. A file with few rows or none shows little of its layout, so the columns
// of the other files, and those of the output, identify its header.

// hasHeader and lacksHeader are both false for a file without text, and for a file that is ambiguous.
func (s *sample) hasHeader() bool { return s.names != nil && s.ambiguity == nil && !s.dialect.NoHeader }
func (s *sample) lacksHeader() bool {
	return s.names != nil && s.ambiguity == nil && s.dialect.NoHeader
}

// agree reads the samples that differ from the leading sample again, with its columns as Options.Known. Then it refuses
// a file that is still ambiguous.
func agree(ctx context.Context, files []record.Source, samples []*sample) error {
	lead := leading(samples)
	if lead != nil {
		// A numeric name is no evidence: the first row of a file without a header can have that number by chance.
		names := slices.DeleteFunc(slices.Clone(lead.names), func(n string) bool { return kindOf([]byte(n)) == kindNumber })
		known := slices.Concat(lead.options.Known, names)
		err := parallel.Each(ctx, runtime.GOMAXPROCS(0), len(files), func(i int) error {
			if !samples[i].differs(lead) {
				return nil
			}
			samples[i] = &sample{options: lead.options, limits: lead.limits}
			samples[i].options.Known = known
			if err := samples[i].read(ctx, files[i]); err != nil {
				return record.InputFailure(files[i].Name, err)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for i, s := range samples {
		if s.ambiguity != nil {
			return record.InputFailure(files[i].Name, s.ambiguity)
		}
	}
	return nil
}

// leading returns the sample with the longest header, or else one without a header; nil if there is neither.
func leading(samples []*sample) (lead *sample) {
	for _, s := range samples {
		if s.hasHeader() && (lead == nil || len(s.names) > len(lead.names)) {
			lead = s
		}
	}
	if i := slices.IndexFunc(samples, (*sample).lacksHeader); lead == nil && i >= 0 {
		return samples[i]
	}
	return lead
}

// differs reports whether the columns of the leading sample can change how the file is read.
func (s *sample) differs(lead *sample) bool {
	if s.names == nil || s.ambiguity != nil || lead.lacksHeader() {
		return s.ambiguity != nil
	}
	return s.lacksHeader() || !slices.ContainsFunc(s.names, func(n string) bool { return slices.Contains(lead.names, n) })
}

// knownHeader returns the number of lines above a line of known names, if these lines have fewer values than it. It is
// 0 if there is no such line, or only comments are above it.
func (l layout) knownHeader(text string, known []string) int {
	if len(known) < 2 {
		return 0
	}
	lines := strings.SplitN(text, string(l.lineEnd()), maxAbove+1)
	lines = lines[:min(len(lines), maxAbove)]
	for _, l.delimiter = range delimiters {
		maxValues := 0 // the largest number of values in a line above
		for i, line := range lines {
			fields, _ := l.split([]byte(strings.TrimRight(line, "\r")), nil, new([]byte))
			fields = slices.DeleteFunc(fields, func(f field) bool { return len(f.name(false)) == 0 })
			if len(fields) <= maxValues || strings.HasPrefix(line, "#") {
				continue
			}
			unknown := slices.ContainsFunc(fields, func(f field) bool { return !slices.Contains(known, string(f.name(false))) })
			switch {
			case unknown || len(fields) == 1:
				maxValues = len(fields)
			case maxValues == 0:
				return 0
			default:
				return i
			}
		}
	}
	return 0
}
