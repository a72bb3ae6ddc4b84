package gluetest

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func startWithTable(t *testing.T) *Server {
	s := Start(t)
	s.AddTable(Table{Name: "DB.Events", Location: "s3://lake/events", Columns: []string{"ID bigint"},
		PartitionKeys: []string{"day string"}})
	return s
}

// post calls an operation on db.events, and fails unless the answer has the code.
func post(t *testing.T, s *Server, operation, code string, fields Object) Object {
	t.Helper()
	all := Object{"DatabaseName": "db", "TableName": "EVENTS"}
	maps.Copy(all, fields)
	body, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("X-Amz-Target", "AWSGlue."+operation)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var answer Object
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		t.Fatal(err)
	}
	if text(answer["__type"]) != code || (response.StatusCode == http.StatusOK) != (code == "") {
		t.Fatalf("%s: %s %v, want the code %q", operation, response.Status, answer, code)
	}
	return answer
}

func days(n int) []Object {
	var list []Object
	for day := range n {
		list = append(list, Object{"Values": []string{strconv.Itoa(day)}})
	}
	return list
}

func wantErrors(t *testing.T, answer Object, want ...string) {
	t.Helper()
	var got []string
	for _, e := range objects(answer["Errors"]) {
		got = append(got, texts(e["PartitionValues"])[0]+" "+text(object(e["ErrorDetail"])["ErrorCode"]))
	}
	if !slices.Equal(got, want) {
		t.Errorf("errors %q, want %q", got, want)
	}
}

func TestBatchesHaveLimitsAndErrors(t *testing.T) {
	s := startWithTable(t)
	post(t, s, "BatchCreatePartition", Validation, Object{"PartitionInputList": days(101)})
	post(t, s, "BatchDeletePartition", Validation, Object{"PartitionsToDelete": days(26)})
	post(t, s, "BatchGetPartition", Validation, Object{"PartitionsToGet": days(1001)})
	for _, value := range []string{"", strings.Repeat("x", 1025)} {
		post(t, s, "BatchCreatePartition", Validation, Object{"PartitionInputList": []Object{{"Values": []any{value}}}})
	}
	s.AddPartition("db.events", "s3://other", "0")
	s.SetHook(func(Call) Fault { return Fault{Errors: map[int]string{2: InternalService}, Unprocessed: 2} })
	wantErrors(t, post(t, s, "BatchCreatePartition", "", Object{"PartitionInputList": days(3)}),
		"0 "+AlreadyExists, "2 "+InternalService)
	if got := s.Partitions("db.events"); !maps.Equal(got, map[string]string{"0": "s3://other", "1": ""}) {
		t.Errorf("partitions %v, want the old one and day 1", got)
	}
	answer := post(t, s, "BatchGetPartition", "", Object{"PartitionsToGet": days(3)})
	if len(objects(answer["Partitions"])) != 1 || len(objects(answer["UnprocessedKeys"])) != 2 {
		t.Errorf("answer %v, want one partition and two unprocessed keys", answer)
	}
	s.SetHook(nil)
	wantErrors(t, post(t, s, "BatchDeletePartition", "", Object{"PartitionsToDelete": days(3)}), "2 "+EntityNotFound)
	post(t, s, "GetPartition", EntityNotFound, Object{"PartitionValues": []string{"0"}})
}

func TestPartitionsComeInPages(t *testing.T) {
	s := startWithTable(t)
	for day := range 1001 {
		s.AddPartition("db.events", "s3://lake/events/day="+strconv.Itoa(day), strconv.Itoa(day))
	}
	post(t, s, "GetPartitions", InvalidInput, Object{"Expression": "day = '1'"})
	first := post(t, s, "GetPartitions", "", Object{"ExcludeColumnSchema": true})
	second := post(t, s, "GetPartitions", "", Object{"NextToken": first["NextToken"]})
	a, b := objects(first["Partitions"]), objects(second["Partitions"])
	if len(a) != 1000 || len(b) != 1 || second["NextToken"] != nil {
		t.Fatalf("pages of %d and %d, then the token %v, want 1000, 1 and none", len(a), len(b), second["NextToken"])
	}
	if columnsOf(a[0]) != nil || columnsOf(b[0]) == nil {
		t.Errorf("partitions %v and %v, want columns only in the second", a[0], b[0])
	}
}

func TestAnUpdateNeedsTheCurrentVersion(t *testing.T) {
	s := startWithTable(t)
	table := object(post(t, s, "GetTable", "", Object{"Name": "events"})["Table"])
	table["Unknown"] = "stays"
	update := Object{"TableInput": table, "VersionId": table["VersionId"]}
	post(t, s, "UpdateTable", "", update)
	post(t, s, "UpdateTable", ConcurrentModification, update)
	post(t, s, "CreateTable", AlreadyExists, update)
	if got := s.Table("db.events"); got["Unknown"] != "stays" || s.Columns("db.events")[0] != "id bigint" {
		t.Errorf("table %v, want the unknown field and a column in lower case", got)
	}
}

func TestAFailedCallIsAppliedOnlyOnRequest(t *testing.T) {
	s := startWithTable(t)
	s.SetHook(func(c Call) Fault { return Fault{Code: Throttling, Applied: c.Number == 2} })
	for want := range 2 {
		post(t, s, "BatchCreatePartition", Throttling, Object{"PartitionInputList": days(1)})
		if got := len(s.Partitions("db.events")); got != want {
			t.Errorf("%d partitions, want %d", got, want)
		}
	}
	if got := s.Calls(); !maps.Equal(got, map[string]int{"BatchCreatePartition": 2}) {
		t.Errorf("calls %v, want the two batches", got)
	}
}
