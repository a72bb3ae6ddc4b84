package model

import (
	"errors"
	"maps"
	"slices"
)

// WithPaths returns the job with each path replaced by the result of replace, which receives the key of the option as
// well. No other function lists the options that are paths. Each of the joined errors is a *SpecError.
func (s JobSpec) WithPaths(replace func(key, path string) (string, error)) (JobSpec, error) {
	var errs []error
	one := func(key, path string) string {
		if path == "" {
			return ""
		}
		replaced, err := replace(key, path)
		if err != nil {
			errs = append(errs, &SpecError{Field: key, Problem: err.Error()})
		}
		return replaced
	}
	all := func(key string, paths []string) []string {
		paths = slices.Clone(paths)
		if slices.Contains(paths, "") {
			errs = append(errs, &SpecError{Field: key, Problem: "a path is empty"})
		}
		for i, path := range paths {
			paths[i] = one(key, path)
		}
		return paths
	}
	s.Input = all("input", s.Input)
	s.Inputs = maps.Clone(s.Inputs)
	for _, name := range slices.Sorted(maps.Keys(s.Inputs)) {
		s.Inputs[name] = all("inputs", s.Inputs[name])
	}
	s.Out = one("out", s.Out)
	s.Base = one("base", s.Base)
	s.Schema = one("schema", s.Schema)
	s.ReadList = one("read_list", s.ReadList)
	if s.MovedFrom != NotMoved {
		s.MovedFrom = one("moved_from", s.MovedFrom)
	}
	return s, errors.Join(errs...)
}
