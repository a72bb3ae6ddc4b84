package nodetest

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/shuffle/gen"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/stores"
)

// SmallRows is the number of rows in a result of SmallFile.
const SmallRows = 2

// SmallFile returns the content of a file with the ending parquet, csv, json or avro. It has a column type.
func SmallFile(t *testing.T, ending string) []byte {
	t.Helper()
	switch ending {
	case "csv":
		return []byte("id,type\n1,a\n2,b\n")
	case "json":
		return []byte(`{"id":1,"type":"a"}` + "\n" + `{"id":2,"type":"b"}` + "\n")
	case "avro":
		text := func(s string) string { return string(binary.AppendVarint(nil, int64(len(s)))) + s }
		schema := `{"type":"record","name":"r","fields":[{"name":"id","type":"long"},{"name":"type","type":"string"}]}`
		mark := strings.Repeat("m", 16)
		header := "Obj\x01\x02" + text("avro.schema") + text(schema) + "\x00" + mark
		return []byte(header + "\x04" + text("\x02"+text("a")+"\x04"+text("b")) + mark)
	}
	dir := t.TempDir()
	_, err := gen.Events(t.Context(), gen.Options{Dir: dir, Rows: SmallRows, Files: 1, Types: 2, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(filepath.Join(dir, "part-00000.parquet"))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// Lake is the bucket s3://lake in memory. It counts the reads of each object.
type Lake struct {
	*memstore.Store
	// Latency is the time of each read, for a test with the clock of testing/synctest.
	Latency time.Duration
	// Fetched counts the bytes of the ranges that were asked for.
	Fetched atomic.Int64

	mu          sync.Mutex // guards the maps
	gets, heads map[string]int
}

// NewLake returns an empty Lake.
func NewLake() *Lake {
	return &Lake{Store: &memstore.Store{}, gets: map[string]int{}, heads: map[string]int{}}
}

// Stores returns the stores of a process whose only bucket is the Lake.
func (l *Lake) Stores() *stores.Set {
	return stores.New(stores.Options{Config: storage.Default(), Backend: l})
}

// Fill writes n objects, whose keys are a pattern with their number. It returns the keys.
func (l *Lake) Fill(t *testing.T, pattern string, n int, content func(i int) []byte) (keys []string) {
	t.Helper()
	for i := range n {
		keys = append(keys, fmt.Sprintf(pattern, i))
		if _, err := l.Put(t.Context(), keys[i], content(i), storage.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	return keys
}

// Get implements storage.Backend.
func (l *Lake) Get(ctx context.Context, key string, r storage.Range, etag string) (io.ReadCloser, storage.Info, error) {
	l.count(l.gets, key)
	l.Fetched.Add(max(r.Bytes, 0))
	return l.Store.Get(ctx, key, r, etag)
}

// Head implements storage.Backend.
func (l *Lake) Head(ctx context.Context, key string) (storage.Info, error) {
	l.count(l.heads, key)
	return l.Store.Head(ctx, key)
}

func (l *Lake) count(requests map[string]int, key string) {
	// Not time.After: in a synctest bubble, timers that are due at once can crash the race detector of Go 1.26.
	time.Sleep(l.Latency)
	l.mu.Lock()
	defer l.mu.Unlock()
	requests[key]++
}

// Reads returns the numbers of GET and HEAD requests for some objects, since the last call for any objects.
func (l *Lake) Reads(keys []string) (gets, heads int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, key := range keys {
		gets, heads = gets+l.gets[key], heads+l.heads[key]
	}
	clear(l.gets)
	clear(l.heads)
	return gets, heads
}
