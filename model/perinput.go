package model

import "strings"

// In a job with queries, the options schema and encoding can give values to single inputs: o=orders.sql,s=shops.sql. A
// text is read like that only if it begins with the name of an input, because paths such as day=1/schema.sql have this
// form, too.

// inputValue is the value that an option has for one of Inputs.
type inputValue struct{ input, value string }

// inputValues returns the parts of an option; nil if it is empty, or one value for all inputs.
func (s *JobSpec) inputValues(option string) (all []inputValue) {
	for part := range strings.SplitSeq(option, ",") {
		name, value, named := strings.Cut(part, "=")
		_, isInput := s.Inputs[name]
		switch {
		case named && isInput:
			all = append(all, inputValue{name, value})
		case all == nil:
			return nil
		default:
			all[len(all)-1].value += "," + part
		}
	}
	return all
}

// valueOf returns the value of an option for one of Inputs; "" if it has values only for others.
func (s *JobSpec) valueOf(option, input string) string {
	all := s.inputValues(option)
	if all == nil {
		return option
	}
	for _, own := range all {
		if own.input == input {
			return own.value
		}
	}
	return ""
}

// EncodingOf returns the encoding of one of Inputs; "" means UTF-8.
func (s *JobSpec) EncodingOf(input string) string { return s.valueOf(s.Encoding, input) }

// EncodingOfAll returns Encoding, unless it is for single inputs.
func (o TextOptions) EncodingOfAll() string {
	if strings.Contains(o.Encoding, "=") {
		return ""
	}
	return o.Encoding
}

// validateEncodings reports an encoding that would apply to no input.
func (s *JobSpec) validateEncodings(bad func(field, format string, a ...any)) {
	if s.Encoding == s.EncodingOfAll() {
		return
	}
	for part := range strings.SplitSeq(s.Encoding, ",") {
		name, value, _ := strings.Cut(part, "=")
		if _, isInput := s.Inputs[name]; !isInput {
			bad("encoding", "%q is no input of a query: give one encoding to all files, or write INPUT=ENCODING", name)
		} else if value == "" || (value != s.EncodingOf(name) && !strings.Contains(s.EncodingOf(name), ",")) {
			bad("encoding", "give the input %s exactly one encoding", name)
		}
	}
}

// SchemaOf returns the schema file of one of Inputs; "" if its columns are inferred.
func (s *JobSpec) SchemaOf(input string) string { return s.valueOf(s.Schema, input) }

// SchemaOfAll returns the schema file that applies to every input; "" if there is none.
func (s *JobSpec) SchemaOfAll() string {
	if s.inputValues(s.Schema) != nil {
		return ""
	}
	return s.Schema
}

// schemaWithPaths returns Schema with other paths, and what is wrong with it.
func (s *JobSpec) schemaWithPaths(replace func(path string) string) (schema, problem string) {
	all := s.inputValues(s.Schema)
	if all == nil {
		return replace(s.Schema), ""
	}
	parts := make([]string, len(all))
	for i, own := range all {
		if own.value == "" || own.value != s.SchemaOf(own.input) {
			problem = "give the input " + own.input + " exactly one file"
		}
		parts[i] = own.input + "=" + replace(own.value)
	}
	return strings.Join(parts, ","), problem
}
