package s3store_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// TestStoresWithHabits publishes a job in stores that do something differently.
func TestStoresWithHabits(t *testing.T) {
	server := s3test.Start(t)
	server.Bucket(t, bucketName)
	for name, c := range map[string]struct {
		habits s3test.Habits
		env    map[string]string
		local  bool // the endpoint has a name, to which the bucket's can be added
	}{
		"deleting takes Content-MD5":          {habits: s3test.Habits{WantsMD5: true}},
		"the bucket is in another region":     {habits: s3test.Habits{Region: "eu-central-1"}},
		"the store's clock is an hour ahead":  {habits: s3test.Habits{Ahead: time.Hour}},
		"the store's clock is an hour behind": {habits: s3test.Habits{Ahead: -time.Hour}},
		"the requester pays": {habits: s3test.Habits{RequesterPays: true},
			env: map[string]string{"AWS_REQUEST_PAYER": "requester"}},
		"a missing object is forbidden":    {habits: s3test.Habits{HidesMissing: true}},
		"the bucket belongs into the host": {habits: s3test.Habits{HostStyle: true}, local: true},
		"the bucket is put into the host": {habits: s3test.Habits{HostStyle: true},
			env: map[string]string{"AWS_VIRTUAL_HOSTED_STYLE_REQUEST": "true"}, local: true},
		"a condition is ignored without an object": {habits: s3test.Habits{CreatesOnMatch: true}},
		"a listing begins at the first key again":  {habits: s3test.Habits{IgnoresStartAfter: true}},
	} {
		t.Run(name, func(t *testing.T) {
			proxy := s3test.NewProxy(t, server.URL)
			proxy.Adopt(c.habits)
			for name, value := range c.env {
				t.Setenv(name, value)
			}
			endpoint := proxy.URL
			if c.local {
				resolveToLoopback(t)
				endpoint = strings.Replace(endpoint, "127.0.0.1", "localhost", 1)
			}
			w := &world{T: t, proxy: proxy, out: open(t, endpoint, nil), base: below(t)}
			if err := w.job(); err != nil {
				t.Error(err)
			}
		})
	}
}

// A listing of many pages is the same from a store that ignores where it should begin.
func TestListingWithoutStartAfter(t *testing.T) {
	w := newWorld(t, nil)
	w.proxy.Adopt(s3test.Habits{IgnoresStartAfter: true})
	const dirs, files = 4, 20 // pages hold 10
	for i := range dirs * files {
		_, err := w.out.PutAbsent(t.Context(), fmt.Sprintf("in/day=%d/part-%02d", i/files, i%files), []byte("x"), nil)
		w.must(err)
	}
	found, err := w.out.Find(t.Context(), "in")
	if err != nil || len(found.Files) != dirs*files {
		t.Errorf("%d files, %v", len(found.Files), err)
	}
}

// TestUploadsOfMinIO lists the uploads below a prefix in a store that accepts only an empty prefix or a complete key.
func TestUploadsOfMinIO(t *testing.T) {
	w := newWorld(t, nil)
	w.proxy.Adopt(s3test.Habits{UploadsByKey: true})
	for _, key := range []string{"out/a=1/file", "out/a=2/file", "other/file"} {
		up, err := w.out.Stage(t.Context(), key,
			storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(1 << 20)})
		w.must(err)
		_, err = up.Seal()
		w.must(err)
	}
	uploads, err := w.out.ListUploads(t.Context(), "out/")
	if err != nil || len(uploads) != 2 {
		t.Errorf("got %v, %v; want 2 uploads", uploads, err)
	}
}

// TestReplaceDoesNotCreate renews a claim that another job has removed, in a store that ignores the condition then.
func TestReplaceDoesNotCreate(t *testing.T) {
	w := newWorld(t, nil)
	w.proxy.Adopt(s3test.Habits{CreatesOnMatch: true})
	claim, err := w.out.PutAbsent(t.Context(), "claim-1", []byte("1"), nil)
	w.must(err)
	next, err := w.out.Replace(t.Context(), "claim-1", []byte("2"), claim.ETag)
	w.must(err)
	_, err = w.out.DeleteIf(t.Context(), next)
	w.must(err)
	if _, err := w.out.Replace(t.Context(), "claim-1", []byte("3"), next.ETag); !storage.IsKind(err, storage.Changed) {
		t.Errorf("got %v, want storage.Changed", err)
	}
}

// Whoever may not list uploads publishes all the same.
func TestUploadsMayBeHidden(t *testing.T) {
	w := newWorld(t, nil)
	w.proxy.Adopt(s3test.Habits{NoUploadList: true})
	_, err := w.out.ListUploads(t.Context(), "out/")
	if !storage.IsKind(err, storage.Denied) {
		t.Errorf("got %v, want storage.Denied", err)
	}
}

// resolveToLoopback answers questions for names inside the test.
func resolveToLoopback(t *testing.T) {
	before := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go answerNames(server)
		return client, nil
	}}
	t.Cleanup(func() { net.DefaultResolver = before })
}

// answerNames speaks DNS over a stream: each message follows its length. Every name has the address 127.0.0.1.
func answerNames(conn net.Conn) {
	defer conn.Close()
	for {
		var size [2]byte
		if _, err := io.ReadFull(conn, size[:]); err != nil {
			return
		}
		query := make([]byte, binary.BigEndian.Uint16(size[:]))
		if _, err := io.ReadFull(conn, query); err != nil {
			return
		}
		const header = 12
		end := header // of the name
		for query[end] != 0 {
			end += int(query[end]) + 1
		}
		question := query[header : end+5]
		isA := binary.BigEndian.Uint16(query[end+1:]) == 1
		answer := append([]byte{}, query[:2]...)
		answer = append(answer, 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0)
		answer = append(answer, question...)
		if isA {
			answer[7] = 1
			answer = append(answer, 0xc0, header, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1)
		}
		if _, err := conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...)); err != nil {
			return
		}
	}
}
