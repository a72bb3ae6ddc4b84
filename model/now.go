package model

import "github.com/sluice-engine/sluice/internal/lazy"

var (
	clockText = lazy.Regexp(`(?i)\bnow\s*\(|([=<>,]|\b(between|and)\b|\bin\s*\()\s*current_(date|timestamp)\b|` +
		`\bcurrent_(date|timestamp)\s*[-+(]`)
	fixedText = lazy.Regexp(`(?i)\butc\s*'`)
)

// ReadsClock reports whether a condition has now(), current_timestamp or current_date as a value.
func ReadsClock(where string) bool {
	return where != "" && clockText().MatchString(textsIn().ReplaceAllStringFunc(where, firstByte))
}

// HasFixedTime reports whether a condition has a value that the planner has put in the place of these.
func HasFixedTime(where string) bool {
	return where != "" && fixedText().MatchString(textsIn().ReplaceAllStringFunc(where, firstByte))
}
