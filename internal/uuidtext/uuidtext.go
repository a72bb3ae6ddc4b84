// Package uuidtext finds UUIDs in names.
package uuidtext

import (
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
)

// Pattern is a regular expression for a UUID in lower case. It has no group that captures.
const Pattern = `[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`

// With returns Pattern with another expression in place of each dash.
func With(separator string) string { return strings.ReplaceAll(Pattern, "-[", separator+"[") }

var pattern = lazy.Regexp(Pattern)

// Find returns the first UUID in a text, or "".
func Find(text string) string { return pattern().FindString(text) }
