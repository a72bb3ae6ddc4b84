package main

import (
	"errors"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"
)

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// withoutAlias returns the node that an alias refers to, and any other node itself.
func withoutAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// plainValue returns the value of a node for a field of a type. A list or a mapping that the type has no place for stays
// empty, which suffices for the error, and so aliases cannot multiply without end.
func plainValue(n *yaml.Node, t reflect.Type) (_ any, err error) {
	switch n = withoutAlias(n); n.Kind {
	case yaml.SequenceNode:
		items := []any{}
		for i := 0; t.Kind() == reflect.Slice && i < len(n.Content) && err == nil; i++ {
			items = append(items, nil)
			items[i], err = plainValue(n.Content[i], t.Elem())
		}
		return items, err
	case yaml.MappingNode:
		var nodes map[string]yaml.Node
		if t.Kind() == reflect.Map {
			if err := n.Decode(&nodes); err != nil {
				return nil, err
			}
		}
		values := map[string]any{}
		for key, node := range nodes {
			if values[key], err = plainValue(&node, t.Elem()); err != nil {
				return nil, err
			}
		}
		return values, nil
	}
	return plainScalar(n, t)
}

// plainScalar is plainValue for a single value. Words such as yes and no are booleans only where one is wanted, and a
// number is its text where a text is wanted, so that a column can be named no or 2024.
func plainScalar(n *yaml.Node, t reflect.Type) (value any, err error) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	var yes bool
	takesBoolean := t.Kind() == reflect.Bool || t == reflect.TypeFor[waiting]()
	switch tag := n.ShortTag(); {
	case isNull(n):
		return nil, nil
	case takesBoolean && n.Decode(&yes) == nil:
		return yes, nil
	case tag == "!!timestamp", t.Kind() == reflect.String && (tag == "!!int" || tag == "!!float"):
		return n.Value, nil
	case tag == "!!int" || tag == "!!float": // the library takes 09 for a float
		n = &yaml.Node{Kind: yaml.ScalarNode, Value: decimal(n.Value), Line: n.Line}
	}
	err = n.Decode(&value)
	return value, err
}

// yamlError returns the line and the reason of an error, without the prefixes of the library.
func yamlError(err error) error {
	if wrong, ok := errors.AsType[*yaml.TypeError](err); ok {
		return errors.New(strings.Join(wrong.Errors, "\n"))
	}
	return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
}
