package main

import (
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/redact"
)

var urlWithQuery = lazy.Regexp(`(?i)https?://[^\s?]*(\?[^\s'"]+)`)

// secretsIn hides the queries of the http(s) URLs in a command line, since any parameter can be a signature. A job has
// none of them, but a usage error or a history can quote the command itself.
func secretsIn(args []string) *strings.Replacer {
	var pairs []string
	for _, arg := range args {
		for _, match := range urlWithQuery().FindAllStringSubmatch(arg, -1) {
			pairs = append(pairs, match[1], "?"+redact.Mark)
		}
	}
	return strings.NewReplacer(pairs...)
}
