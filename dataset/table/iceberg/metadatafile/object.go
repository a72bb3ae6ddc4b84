package metadatafile

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
)

// object is a JSON object. Its numbers stay texts, because the ids of snapshots need all of their 63 bits.
type object = map[string]any

func parseObject(text []byte) (o object, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&o); err != nil {
		return nil, err
	}
	if o == nil {
		return nil, errors.New("it is no JSON object")
	}
	return o, nil
}

// The following functions return a zero value if a key is missing or null, which Iceberg does not distinguish.

func objectAt(o object, key string) object {
	found, _ := o[key].(object)
	return found
}

func listAt(o object, key string) []any {
	found, _ := o[key].([]any)
	return found
}

func textAt(o object, key string) string {
	found, _ := o[key].(string)
	return found
}

func numberAt(o any, key string) int64 {
	parent, _ := o.(object)
	return numberOf(parent[key])
}

func numberOf(value any) int64 {
	text, _ := value.(json.Number)
	n, _ := text.Int64()
	return n
}

func number(n int64) json.Number { return json.Number(strconv.FormatInt(n, 10)) }

// ensureObject returns the object at a key, which it adds if it is missing.
func ensureObject(o object, key string) object {
	if objectAt(o, key) == nil {
		o[key] = object{}
	}
	return objectAt(o, key)
}

func appendAt(o object, key string, element any) { o[key] = append(listAt(o, key), element) }
