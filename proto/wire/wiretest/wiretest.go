// Package wiretest generates random values of the types in package model, for tests of their conversion. The tests fail
// if a field is added to a type but not to its conversion.
package wiretest

import (
	"reflect"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/model"
)

// Gen generates values of V with random values in all fields, including strings that are not UTF-8, nil and empty
// slices, zero times, and failures with and without Fetch.
func Gen[V any]() *rapid.Generator[V] { return rapid.MakeCustom[V](config()) }

func config() rapid.MakeConfig {
	text := rapid.OneOf(rapid.String(), rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 8), func(b []byte) string {
		return string(b)
	}))
	moment := rapid.Map(rapid.Int64Range(timestamppb.New(time.Time{}).Seconds, 253402300799), func(s int64) time.Time {
		return time.Unix(s, s&0x3fffffff%1e9).UTC()
	})
	attempt := rapid.Make[model.AttemptID]()
	fetch := rapid.Custom(func(t *rapid.T) *model.FetchFailed {
		return &model.FetchFailed{
			Holder: model.Incarnation{Executor: model.ExecutorID(text.Draw(t, "executor")),
				Number: rapid.Uint64().Draw(t, "n")},
			Attempt: attempt.Draw(t, "attempt"), Cause: text.Draw(t, "cause"), Damaged: rapid.Bool().Draw(t, "damaged"),
		}
	})
	failure := rapid.Custom(func(t *rapid.T) model.Failure {
		return model.Failure{Code: model.Code(text.Draw(t, "code")),
			Busy: rapid.Bool().Draw(t, "busy"), Reason: model.Reason(text.Draw(t, "reason")),
			Message: text.Draw(t, "message"), Stale: rapid.Bool().Draw(t, "stale"),
			Command: text.Draw(t, "command"), Values: model.Values(text.Draw(t, "values")),
			Unreached: model.Unreached(text.Draw(t, "unreached")),
			Fetch:     rapid.OneOf(rapid.Just[*model.FetchFailed](nil), fetch).Draw(t, "fetch")}
	})
	return rapid.MakeConfig{
		Kinds: map[reflect.Kind]*rapid.Generator[any]{reflect.String: text.AsAny()},
		Types: map[reflect.Type]*rapid.Generator[any]{
			reflect.TypeFor[time.Time]():        rapid.OneOf(rapid.Just(time.Time{}), moment).AsAny(),
			reflect.TypeFor[model.Failure]():    failure.AsAny(),
			reflect.TypeFor[model.TableField](): tableField(text, 2).AsAny(),
			// rapid would use the methods of model.Size, which accept fewer values than the protocol.
			reflect.TypeFor[model.Size](): rapid.Map(rapid.Int64(), func(n int64) model.Size { return model.Size(n) }).AsAny(),
		},
	}
}

// tableField generates fields with up to depth levels of fields below them. rapid cannot generate a type that contains
// itself.
func tableField(text *rapid.Generator[string], depth int) *rapid.Generator[model.TableField] {
	return rapid.Custom(func(t *rapid.T) model.TableField {
		f := model.TableField{ID: rapid.Int().Draw(t, "id"), Names: rapid.SliceOfN(text, 1, 2).Draw(t, "names"),
			Default: rapid.SliceOfN(rapid.Byte(), 1, 8).Draw(t, "default"), HasDefault: rapid.Bool().Draw(t, "has"),
			Lineage: model.Lineage(text.Draw(t, "lineage"))}
		if depth > 0 {
			f.Fields = rapid.SliceOfN(tableField(text, depth-1), 0, 2).Draw(t, "fields")
		}
		return f
	})
}

// Normal returns v with nil in place of all empty slices, because the conversion does not distinguish them. It may
// change v.
func Normal[V any](v V) V {
	normalise(reflect.ValueOf(&v).Elem())
	return v
}

func normalise(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			normalise(v.Elem())
		}
	case reflect.Interface:
		if v.IsNil() {
			return
		}
		inner := reflect.New(v.Elem().Type()).Elem()
		inner.Set(v.Elem())
		normalise(inner)
		v.Set(inner)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				normalise(v.Field(i))
			}
		}
	case reflect.Slice:
		if v.Len() == 0 && v.CanSet() {
			v.SetZero()
		}
		for i := range v.Len() {
			normalise(v.Index(i))
		}
	case reflect.Map:
		if v.Len() == 0 && v.CanSet() {
			v.SetZero()
		}
		for _, k := range v.MapKeys() {
			inner := reflect.New(v.Type().Elem()).Elem()
			inner.Set(v.MapIndex(k))
			normalise(inner)
			v.SetMapIndex(k, inner)
		}
	}
}
