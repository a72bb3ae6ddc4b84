// Package gluetest imitates the JSON API of AWS Glue in the process of a test, with its limits and its failures.
//
// Tables and partitions are stored as generic JSON, so a test sees every field that a client has dropped.
package gluetest

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
)

// The account and the region of the catalog. The region is that of package s3test.
const (
	Account = "123456789012"
	Region  = "us-east-1"
)

// Codes of Glue's errors.
const (
	AccessDenied           = "AccessDeniedException"
	AlreadyExists          = "AlreadyExistsException"
	ConcurrentModification = "ConcurrentModificationException"
	EntityNotFound         = "EntityNotFoundException"
	InternalService        = "InternalServiceException"
	InvalidInput           = "InvalidInputException"
	LimitExceeded          = "ResourceNumberLimitExceededException"
	OperationTimeout       = "OperationTimeoutException"
	Throttling             = "ThrottlingException"
	Validation             = "ValidationException"
)

// Object is a JSON object of the API, such as a table or a request.
type Object = map[string]any

// Call is a request that the server has not yet carried out.
type Call struct {
	Operation string // such as "GetTable"
	Number    int    // counts the calls of this operation from 1, since the last ResetCalls
	Request   Object
}

// Fault says how a call goes wrong. The zero value lets it succeed.
type Fault struct {
	// Code fails the whole call with this error.
	Code string
	// Applied carries the call out before it fails with Code, as when an answer is lost.
	Applied bool
	// Errors maps positions in a batch of creations or deletions to codes. These partitions stay as they are, and the
	// answer reports them with the status 200.
	Errors map[int]string
	// Unprocessed is the number of keys at the end of a BatchGetPartition that come back as UnprocessedKeys.
	Unprocessed int
	// PageSize shortens a page of databases, tables or partitions.
	PageSize int
}

// Server is a catalog on loopback. It stops at the end of the test. Its methods may be called concurrently.
type Server struct {
	URL string

	tb testing.TB
	// mu guards the fields below. It is not held while the hook or the handler for Iceberg runs.
	mu        sync.Mutex
	databases map[string]*database
	calls     map[string]int
	hook      func(Call) Fault
	iceberg   http.Handler
}

// Start returns a server without databases.
func Start(tb testing.TB) *Server {
	s := &Server{tb: tb, databases: map[string]*database{}, calls: map[string]int{}}
	server := httptest.NewServer(http.HandlerFunc(s.serve))
	tb.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Setenv makes the server the test's Glue. The keys are those of package s3test, so s3test.Env may come before or
// after it. Without that, the other services also lead here, so that no request leaves the machine.
func (s *Server) Setenv(tb testing.TB) {
	tb.Helper()
	if !strings.HasPrefix(os.Getenv("AWS_ENDPOINT_URL"), "http://127.0.0.1:") {
		tb.Setenv("AWS_ENDPOINT_URL", s.URL)
	}
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL_GLUE": s.URL, "AWS_REGION": Region, "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_ACCESS_KEY_ID": "sluice", "AWS_SECRET_ACCESS_KEY": "sluice-secret", "AWS_SESSION_TOKEN": "",
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_PROFILE": "",
	} {
		tb.Setenv(name, value)
	}
}

// SetHook makes a function decide about each later call; nil removes it. The function may block, and may use the
// server's methods, for example to act as another writer.
func (s *Server) SetHook(hook func(Call) Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hook = hook
}

// SetIceberg serves Glue's REST catalog for Iceberg. The handler sees the paths without their prefix /iceberg.
func (s *Server) SetIceberg(handler http.Handler) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.iceberg = http.StripPrefix("/iceberg", handler)
}

// Calls returns the number of calls of each operation, including those that have failed.
func (s *Server) Calls() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.calls)
}

// ResetCalls forgets the calls so far.
func (s *Server) ResetCalls() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.calls)
}

// failure is an error of the API.
type failure struct{ code, message string }

func failf(code, format string, args ...any) *failure {
	return &failure{code: code, message: fmt.Sprintf(format, args...)}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	iceberg := s.iceberg
	s.mu.Unlock()
	if iceberg != nil && strings.HasPrefix(r.URL.Path, "/iceberg/") {
		iceberg.ServeHTTP(w, r)
		return
	}
	operation, isGlue := strings.CutPrefix(r.Header.Get("X-Amz-Target"), "AWSGlue.")
	if !isGlue {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	answer, failed := s.call(operation, r.Body)
	if failed != nil {
		status := http.StatusBadRequest
		if failed.code == InternalService {
			status = http.StatusInternalServerError
		}
		w.WriteHeader(status)
		answer = Object{"__type": failed.code, "Message": failed.message}
	}
	_ = json.NewEncoder(w).Encode(answer) // a test may have cancelled the client
}

// call returns an answer that shares nothing with the stored objects.
func (s *Server) call(operation string, body io.Reader) (Object, *failure) {
	var fields Object
	if err := json.NewDecoder(body).Decode(&fields); err != nil {
		return nil, failf("SerializationException", "%v", err)
	}
	s.mu.Lock()
	s.calls[operation]++
	call, hook := Call{Operation: operation, Number: s.calls[operation], Request: fields}, s.hook
	s.mu.Unlock()

	r := request{fields: fields}
	if hook != nil {
		r.fault = hook(call)
	}
	injected := failf(r.fault.Code, "The test has failed this call.")
	if r.fault.Code != "" && !r.fault.Applied {
		return nil, injected
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	answer, failed := s.perform(operation, r)
	if r.fault.Code != "" {
		return nil, injected
	}
	return clone(answer), failed
}

func (s *Server) perform(operation string, r request) (Object, *failure) {
	if id := text(r.fields["CatalogId"]); id != "" && id != Account {
		return nil, failf(AccessDenied, "The catalog %s belongs to another account.", id)
	}
	switch operation {
	case "GetDatabases":
		return page(r, "DatabaseList", maxListed, s.databases, func(d *database) Object { return d.fields })
	case "GetDatabase":
		d, failed := s.database(text(r.fields["Name"]))
		if failed != nil {
			return nil, failed
		}
		return Object{"Database": d.fields}, nil
	}
	onDatabase, onTable := databaseOperations[operation], partitionOperations[operation]
	if onDatabase == nil && onTable == nil {
		return nil, failf("UnknownOperationException", "Package gluetest has no %s.", operation)
	}
	d, failed := s.database(text(r.fields["DatabaseName"]))
	if failed != nil {
		return nil, failed
	}
	if onDatabase != nil {
		return onDatabase(d, r)
	}
	t, failed := d.table(text(r.fields["TableName"]))
	if failed != nil {
		return nil, failed
	}
	return onTable(t, r)
}
