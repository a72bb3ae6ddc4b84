package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/nearest"
	"github.com/sluice-engine/sluice/internal/yamlfile"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// readJobFile reads a job file. Its errors name the file and the key. The job has the valid keys in any case.
func (a *app) readJobFile(path string) (job, error) {
	data, err := a.readFileOrStdin(path)
	if err != nil {
		return job{}, usagef("-f %s: %w", path, withoutPath(err))
	}
	j, err := parseJob(data)
	if err == nil && path != "-" {
		if path, err = filepath.Abs(path); err == nil {
			j.file = embedded.NewJobFile(path, data)
		}
	}
	if err == nil {
		return j, nil
	}
	lines := lists.Of(strings.Split(err.Error(), "\n"), func(l string) string { return path + ": " + l })
	return j, usagef("%s", strings.Join(lines, "\n"))
}

// withoutPath removes the path from an error that is shown after the path.
func withoutPath(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}

func (a *app) readFileOrStdin(path string) ([]byte, error) {
	if path != "-" {
		return vfs.ReadFile(a.fs, path, embedded.MaxJobFile)
	}
	data, err := io.ReadAll(io.LimitReader(a.stdin, embedded.MaxJobFile+1))
	if err == nil && len(data) > embedded.MaxJobFile {
		err = fmt.Errorf("larger than %s", model.Size(embedded.MaxJobFile))
	}
	return data, err
}

// parseJob parses a job file. Unknown and repeated keys are errors.
func parseJob(data []byte) (job, error) {
	var j job
	data, err := charset.Text(data)
	if err != nil {
		return j, err
	}
	if data, err = yamlfile.Prepare(data); err != nil {
		return j, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil {
		return j, yamlError(err)
	}
	if len(document.Content) == 0 || isNull(document.Content[0]) {
		return j, nil
	}
	if document.Content[0].Kind != yaml.MappingNode {
		return j, errors.New("the file must contain keys and values, such as `out: mart`")
	}
	return j, errors.Join(setKeys(reflect.ValueOf(&j).Elem(), document.Content[0])...)
}

// setKeys sets the fields of a struct to the values of a mapping.
func setKeys(to reflect.Value, mapping *yaml.Node) (errs []error) {
	var keys map[string]yaml.Node
	if err := mapping.Decode(&keys); err != nil {
		return []error{yamlError(err)}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		field, ok := fieldOf(to, key)
		if !ok {
			errs = append(errs, unknownKey(key, keysOf(to.Type())))
			continue
		}
		value := withoutAlias(new(keys[key]))
		if stages, ok := field.Addr().Interface().(*[]model.StageSpec); ok && !isNull(value) {
			errs = append(errs, setStages(stages, value)...)
		} else if err := setKey(key, field, value); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
	}
	return errs
}

// setStages sets the stages of a job.
func setStages(to *[]model.StageSpec, list *yaml.Node) (errs []error) {
	isNoStage := func(n *yaml.Node) bool { return withoutAlias(n).Kind != yaml.MappingNode }
	if list.Kind != yaml.SequenceNode || slices.ContainsFunc(list.Content, isNoStage) {
		return []error{errors.New("stages: want a list of stages, each with keys and values such as `name: per_city`")}
	}
	*to = make([]model.StageSpec, len(list.Content))
	for i, stage := range list.Content {
		for _, err := range setKeys(reflect.ValueOf(&(*to)[i]).Elem(), stage) {
			errs = append(errs, fmt.Errorf("stages: stage %d: %w", i+1, err))
		}
	}
	return errs
}

func unknownKey(key string, keys []string) error {
	if key == "launch" {
		return errors.New("launch: a job file cannot start programs: give --launch on the command line")
	}
	if meant := meantKeys(key, keys); meant != nil {
		return fmt.Errorf(`unknown key %q: did you mean "%s"?`, key, strings.Join(meant, `" with "`))
	}
	if near, ok := nearest.Of(keyOf(key), keys); ok {
		return fmt.Errorf("unknown key %q: did you mean %q?", key, near)
	}
	return fmt.Errorf("unknown key %q: the keys are %s", key, strings.Join(keys, ", "))
}

// setKey sets a field to a value of the file.
func setKey(key string, field reflect.Value, value *yaml.Node) error {
	if isNull(value) {
		if field.Kind() == reflect.String {
			return errors.New("the value is missing (a ~ alone needs quotes)")
		}
		return errors.New("the value is missing")
	}
	plain, err := plainValue(value, field.Type())
	if err != nil {
		return yamlError(err)
	}
	raw, err := json.Marshal(plain) // sizes and other values of a job are read from JSON
	if err != nil {
		return fmt.Errorf("want %s, got %s", kindOf(field.Type()), value.Value)
	}
	err = json.Unmarshal(raw, field.Addr().Interface())
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("want %s, got %s", kindOf(field.Type()), gotKind(wrong.Value))
	}
	if err != nil {
		return err
	}
	if key == "key" && strings.TrimSpace(field.String()) == "" {
		return errors.New("it is empty, so a repeated job would add its rows again: give a key, or remove this line")
	}
	if refusal, ok := emptyConditions[key]; ok && strings.TrimSpace(field.String()) == "" {
		return errors.New("it " + refusal)
	}
	// In a JobSpec 0 means the default, which is not what a 0 in the file means.
	if isTooSmall(key, field) {
		return fmt.Errorf("%s: want more than 0", raw)
	}
	return nil
}

// isTooSmall reports whether the value of a key is a negative number, or a 0 that the key does not allow.
func isTooSmall(key string, value reflect.Value) bool {
	if !value.CanInt() {
		return false
	}
	if value.Int() == 0 {
		return !zeroIsDefault(key)
	}
	return value.Int() < 0
}

// kindOf describes the values that a field accepts.
func kindOf(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Slice:
		return "a list such as [a, b]"
	case reflect.Bool:
		return "true or false"
	case reflect.Int, reflect.Int64:
		return "a whole number"
	}
	return "a text"
}

// gotKind describes a JSON type in the words of kindOf.
func gotKind(jsonType string) string {
	switch {
	case strings.HasPrefix(jsonType, "number"):
		return "the " + jsonType
	case jsonType == "string":
		return "a text"
	case jsonType == "array":
		return "a list"
	case jsonType == "bool":
		return "true or false: put a name in quotes"
	}
	return "keys and values"
}
