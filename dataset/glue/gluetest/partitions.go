package gluetest

import (
	"cmp"
	"strings"
	"unicode/utf8"
)

const (
	maxRead        = 1000 // partitions on a page, or in a BatchGetPartition
	maxCreated     = 100
	maxDeleted     = 25
	maxValueLength = 1024
)

var partitionOperations = map[string]func(*table, request) (Object, *failure){
	"GetPartition":         (*table).getPartition,
	"GetPartitions":        (*table).getPartitions,
	"BatchGetPartition":    (*table).batchGet,
	"BatchCreatePartition": (*table).batchCreate,
	"BatchDeletePartition": (*table).batchDelete,
	"BatchUpdatePartition": (*table).batchUpdate,
}

func keyOf(values []string) string { return strings.Join(values, "\x00") }

func (t *table) getPartition(r request) (Object, *failure) {
	partition := t.partitions[keyOf(texts(r.fields["PartitionValues"]))]
	if partition == nil {
		return nil, failf(EntityNotFound, "Cannot find partition.")
	}
	return Object{"Partition": partition}, nil
}

func (t *table) getPartitions(r request) (Object, *failure) {
	if r.fields["Segment"] != nil {
		return nil, failf(InvalidInput, "Package gluetest has no segments.")
	}
	return page(r, "Partitions", maxRead, t.partitions, func(partition Object) Object {
		if r.fields["ExcludeColumnSchema"] == true {
			partition = clone(partition)
			delete(descriptorOf(partition), "Columns")
		}
		return partition
	})
}

func (t *table) batchGet(r request) (Object, *failure) {
	keys, failed := t.batch(r, "PartitionsToGet", maxRead)
	if failed != nil {
		return nil, failed
	}
	numProcessed := max(0, len(keys)-r.fault.Unprocessed)
	found := []Object{}
	for _, key := range keys[:numProcessed] {
		if partition := t.partitions[keyOf(texts(key["Values"]))]; partition != nil {
			found = append(found, partition)
		}
	}
	return Object{"Partitions": found, "UnprocessedKeys": append([]Object{}, keys[numProcessed:]...)}, nil
}

func (t *table) batchCreate(r request) (Object, *failure) {
	return t.change(r, "PartitionInputList", maxCreated, t.create)
}

func (t *table) batchDelete(r request) (Object, *failure) {
	return t.change(r, "PartitionsToDelete", maxDeleted, t.drop)
}

// batchUpdate changes no values, and fails as a whole.
func (t *table) batchUpdate(r request) (Object, *failure) {
	entries, failed := r.batch("Entries", maxCreated)
	for _, entry := range entries {
		input, _ := entry["PartitionInput"].(Object)
		failed = cmp.Or(failed, t.drop(input), t.create(input))
	}
	return Object{}, failed
}

// batch returns the partitions of a request. A single invalid one fails the whole call.
func (t *table) batch(r request, field string, limit int) ([]Object, *failure) {
	items, failed := r.batch(field, limit)
	if failed != nil {
		return nil, failed
	}
	numKeys := len(objects(t.fields["PartitionKeys"]))
	for _, item := range items {
		values := texts(item["Values"])
		if len(values) != numKeys || numKeys == 0 {
			return nil, failf(InvalidInput, "A partition has %d values, and the table %d keys.", len(values), numKeys)
		}
		for _, value := range values {
			if length := utf8.RuneCountInString(value); length < 1 || length > maxValueLength {
				return nil, failf(Validation, "A value has %d characters, not 1 to %d.", length, maxValueLength)
			}
		}
		if failed := checkLocation(item); failed != nil {
			return nil, failed
		}
	}
	return items, nil
}

// change applies a function to each partition of a batch, and reports its failures inside a successful answer.
func (t *table) change(r request, field string, limit int, apply func(Object) *failure) (Object, *failure) {
	items, failed := t.batch(r, field, limit)
	if failed != nil {
		return nil, failed
	}
	reported := []Object{}
	for i, item := range items {
		failed := failf(r.fault.Errors[i], "The test has failed this partition.")
		if failed.code == "" {
			failed = apply(item)
		}
		if failed != nil {
			reported = append(reported, Object{"PartitionValues": item["Values"],
				"ErrorDetail": Object{"ErrorCode": failed.code, "ErrorMessage": failed.message}})
		}
	}
	return Object{"Errors": reported}, nil
}

func (t *table) create(input Object) *failure {
	key := keyOf(texts(input["Values"]))
	if t.partitions[key] != nil {
		return failf(AlreadyExists, "Partition already exists.")
	}
	partition := clone(input)
	partition["CatalogId"] = t.fields["CatalogId"]
	partition["DatabaseName"] = t.fields["DatabaseName"]
	partition["TableName"] = t.fields["Name"]
	t.partitions[key] = partition
	return nil
}

func (t *table) drop(input Object) *failure {
	key := keyOf(texts(input["Values"]))
	if t.partitions[key] == nil {
		return failf(EntityNotFound, "Cannot find partition.")
	}
	delete(t.partitions, key)
	return nil
}
