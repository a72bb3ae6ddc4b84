package avro

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	library "github.com/twmb/avro"
)

// source is everything that the columns of a file depend on.
type source struct {
	text                string // the schema as JSON
	julian              bool   // see isJulian
	maxLeaves, maxDepth int
}

// cache has the columns of recent schemas. The files of an input have few schemas, and parsing one takes longer than
// reading a small file.
type cache struct {
	mu      sync.Mutex // guards columns
	columns map[source]*columns
}

// Limits of the cache.
const (
	maxCached      = 32
	maxCachedBytes = 1 << 20 // of one schema
)

var known = cache{columns: map[source]*columns{}}

func (c *cache) columnsOf(s source) (*columns, error) {
	c.mu.Lock()
	found := c.columns[s]
	c.mu.Unlock()
	if found != nil {
		return found, nil
	}
	root, err := parse(s.text)
	if err != nil {
		return nil, fmt.Errorf("its Avro schema is not valid: %w", err)
	}
	if found, err = newColumns(root, s); err != nil || len(s.text) > maxCachedBytes {
		return found, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.columns) == maxCached {
		clear(c.columns)
	}
	c.columns[s] = found
	return found, nil
}

// parse parses a schema. It accepts the faults that writers make and that do not affect the values: names with any
// characters, records without a name, defaults of another type, and invalid decimals.
func parse(text string) (*library.SchemaNode, error) {
	anyName := library.WithLaxNames(func(string) error { return nil })
	parsed, err := library.Parse(text, anyName)
	var tree any
	if err != nil && json.Unmarshal([]byte(text), &tree) == nil {
		simplify(tree)
		if simple, failed := json.Marshal(tree); failed == nil {
			parsed, err = library.Parse(string(simple), anyName)
		}
	}
	if err != nil {
		return nil, err
	}
	return parsed.Root(), nil
}

// simplify removes the attributes from the JSON of a schema that only the resolution of two schemas needs, and
// invalid logical types.
func simplify(tree any) {
	switch t := tree.(type) {
	case []any:
		for _, branch := range t {
			simplify(branch)
		}
	case map[string]any:
		for _, key := range []string{"default", "aliases", "order"} {
			delete(t, key)
		}
		if t["logicalType"] == "decimal" {
			ignoreInvalidDecimal(t)
		}
		if name, _ := t["name"].(string); name == "" && t["type"] == "record" {
			t["name"] = "unnamed"
		}
		for _, key := range []string{"type", "fields", "items", "values"} {
			simplify(t[key])
		}
	}
}

// ignoredType is the attribute that replaces an invalid logical type, with its description.
const ignoredType = "sluice.ignored"

// ignoreInvalidDecimal removes the logical type of a decimal whose precision or scale is not valid. The specification
// requires that of readers, and Kafka Connect writes decimal(64,127) for a NUMBER of Oracle.
func ignoreInvalidDecimal(t map[string]any) {
	alone := map[string]any{"type": "bytes", "logicalType": "decimal"}
	for _, key := range []string{"precision", "scale"} {
		if value, ok := t[key]; ok {
			alone[key] = value
		}
	}
	if t["type"] == "fixed" {
		alone["type"], alone["name"] = "fixed", "alone"
		alone["size"] = t["size"]
	}
	text, err := json.Marshal(alone)
	if err == nil {
		_, err = library.Parse(string(text))
	}
	if err != nil {
		delete(t, "logicalType")
		t[ignoredType] = fmt.Sprintf("decimal(%v,%v)", cmp.Or(number(t["precision"]), "?"), cmp.Or(number(t["scale"]), "0"))
	}
}

// number returns the text of a number of JSON; "" for other values.
func number(value any) string {
	if n, ok := value.(float64); ok {
		return fmt.Sprint(n)
	}
	return ""
}

// names has the records, enums and fixed types of a schema by their full names.
type names map[string]*library.SchemaNode

// defines reports whether a node is the definition of a named type, as opposed to a reference.
func defines(t *library.SchemaNode) bool {
	return t.Type == "record" || t.Type == "error" || t.Type == "enum" || t.Type == "fixed"
}

// nameOf returns the namespace and the full name of a definition.
func nameOf(t *library.SchemaNode) (namespace, full string) {
	if dot := strings.LastIndexByte(t.Name, '.'); dot >= 0 {
		return t.Name[:dot], strings.TrimPrefix(t.Name, ".")
	}
	return t.Namespace, strings.TrimPrefix(t.Namespace+"."+t.Name, ".")
}

// add adds the definitions in a type.
func (all names) add(t *library.SchemaNode) {
	if t == nil {
		return
	}
	if defines(t) {
		_, full := nameOf(t)
		all[full] = t
	}
	switch t.Type {
	case "array":
		all.add(t.Items)
	case "map":
		all.add(t.Values)
	case "record", "error":
		for i := range t.Fields {
			all.add(&t.Fields[i].Type)
		}
	}
	for i := range t.Branches {
		all.add(&t.Branches[i])
	}
}

// resolve returns the definition that a type in a namespace refers to, or the type itself if it is no reference.
func (all names) resolve(t *library.SchemaNode, namespace string) *library.SchemaNode {
	_, primitive := primitives[t.Type]
	if primitive || defines(t) || t.Type == "array" || t.Type == "map" || t.Branches != nil {
		return t
	}
	if found := all[namespace+"."+t.Type]; found != nil && !strings.Contains(t.Type, ".") {
		return found
	}
	if found := all[strings.TrimPrefix(t.Type, ".")]; found != nil {
		return found
	}
	return t
}
