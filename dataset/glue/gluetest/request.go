package gluetest

import (
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
)

// request is a call that the server carries out.
type request struct {
	fields Object
	fault  Fault
}

// batch returns a list of the request that may have at most limit objects.
func (r request) batch(field string, limit int) ([]Object, *failure) {
	items := objects(r.fields[field])
	if len(items) > limit {
		return nil, failf(Validation, "%s has %d members, and may have at most %d.", field, len(items), limit)
	}
	return items, nil
}

// page answers with the next items. Its token is the last key, so changes between two pages skip no other item.
func page[T any](r request, field string, limit int, items map[string]T, show func(T) Object) (Object, *failure) {
	if text(r.fields["Expression"]) != "" {
		return nil, failf(InvalidInput, "Package gluetest evaluates no Expression.")
	}
	if wanted, ok := r.fields["MaxResults"].(float64); ok {
		if wanted < 1 || int(wanted) > limit {
			return nil, failf(Validation, "MaxResults is %v, and must be between 1 and %d.", wanted, limit)
		}
		limit = int(wanted)
	}
	if r.fault.PageSize > 0 {
		limit = min(limit, r.fault.PageSize)
	}
	last, err := hex.DecodeString(text(r.fields["NextToken"]))
	if err != nil {
		return nil, failf(InvalidInput, "Invalid NextToken: %v", err)
	}
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(items)), func(key string) bool { return key <= string(last) })
	answer := Object{}
	if len(keys) > limit {
		keys = keys[:limit]
		answer["NextToken"] = hex.EncodeToString([]byte(keys[limit-1]))
	}
	list := []Object{}
	for _, key := range keys {
		list = append(list, show(items[key]))
	}
	answer[field] = list
	return answer, nil
}

// clone returns a deep copy that has only the types of decoded JSON.
func clone(o Object) Object {
	data, err := json.Marshal(o)
	if err != nil {
		panic(err)
	}
	var copied Object
	if err := json.Unmarshal(data, &copied); err != nil {
		panic(err)
	}
	return copied
}

// The functions below return the zero value for a missing field.

func text(v any) string {
	s, _ := v.(string)
	return s
}

func object(v any) Object {
	o, _ := v.(Object)
	return o
}

func texts(v any) []string   { return each(v, text) }
func objects(v any) []Object { return each(v, object) }

func each[T any](v any, convert func(any) T) []T {
	list, _ := v.([]any)
	var converted []T
	for _, item := range list {
		converted = append(converted, convert(item))
	}
	return converted
}
