package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// arguments returns the arguments that select the tests of some parts. For Go they are -run or -skip, a pattern, and
// the packages; otherwise the files.
func arguments(tests []test, k kind, parts []string) (string, error) {
	var wanted, unwanted, places []string
	for _, t := range tests {
		switch {
		case t.kind != k:
		case t.isIn(parts):
			wanted = append(wanted, t.name)
			place := strings.TrimPrefix(t.file, directories[k])
			if t.name != "" {
				place = "./" + path.Dir(place)
			}
			places = append(places, place)
		default:
			unwanted = append(unwanted, t.name)
		}
	}
	if len(wanted) == 0 {
		return "", fmt.Errorf("no test of the kind %s names the part %s", k, strings.Join(parts, " or "))
	}
	where := strings.Join(distinct(places), " ")
	switch {
	case k == python || k == page:
		return where, nil
	case k == unit && slices.Contains(parts, makeTest):
		// The pattern stays the same when a unit test is added, so Go keeps the results of other packages.
		return "-skip " + pattern(unwanted) + " ./...", nil
	}
	return "-run " + pattern(wanted) + " " + where, nil
}

func pattern(names []string) string { return "^(" + strings.Join(distinct(names), "|") + ")$" }

func distinct(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
