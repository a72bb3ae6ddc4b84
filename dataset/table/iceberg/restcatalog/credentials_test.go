package restcatalog

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
)

// handOut adds fields to each answer with a table. n counts these answers.
func handOut(catalog *icebergtest.Catalog, add func(n int64, body map[string]any)) {
	var answers atomic.Int64
	catalog.SetRelay(func(_ *http.Request, run func() answer) answer {
		a := run()
		if a.Body["metadata"] != nil {
			add(answers.Add(1), a.Body)
		}
		return a
	})
}

func load(t *testing.T, c *Client, roots ...string) {
	t.Helper()
	if _, err := c.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, root := range roots {
		c.Include(root)
	}
}

func parse(t *testing.T, location string) storage.URL {
	t.Helper()
	u, err := storage.ParseURL(location)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// wantKey requires the id of the key for a location, "none", or the beginning of an error.
func wantKey(t *testing.T, c *Client, location, want string) {
	t.Helper()
	got := "none"
	if g := c.Grant(parse(t, location)); g != nil {
		keys, err := g.Keys(t.Context())
		got = keys.ID
		if err != nil {
			got = err.Error()
		}
	}
	if !strings.HasPrefix(got, want) {
		t.Errorf("the key for %s is %q, want %q", location, got, want)
	}
}

func TestCredentialsApplyOnlyToTheFilesOfTheTable(t *testing.T) {
	catalog, c := open(t, "prod", "")
	handOut(catalog, func(_ int64, body map[string]any) {
		key := func(id string) map[string]string { return map[string]string{"s3.access-key-id": id} }
		body["storage-credentials"] = []scope{
			{"s3://lake", key("bucket")}, {"s3a://lake/events/data/", key("data")}, {"s3", key("scheme")},
		}
	})
	load(t, c, "s3a://lake/events/", "s3://hive/imported.parquet")
	for location, want := range map[string]string{
		"s3://lake/events": "bucket", "s3://lake/events/data": "data", "s3://lake/events/data/a/b": "data",
		"s3://lake/events/database": "bucket", "s3://hive/imported.parquet": "scheme",
		"s3://lake/events2/a": "none", "s3://lake": "none", "s3://hive/other.parquet": "none",
	} {
		wantKey(t, c, location, want)
	}
}

func TestACatalogDirectsNoKeysOfAClusterOrOfAURI(t *testing.T) {
	for _, name := range []string{"prod", "URI", "cluster"} {
		catalog, c := open(t, strings.Replace(name, "cluster", "prod", 1), "")
		c.config.OwnCredentials = name == "cluster"
		handOut(catalog, func(_ int64, body map[string]any) {
			body["config"] = map[string]string{"s3.endpoint": catalog.URI}
		})
		load(t, c, "s3://lake/events")
		if got, want := c.Grant(parse(t, "s3://lake/events/a")) != nil, name == "prod"; got != want {
			t.Errorf("%s: the endpoint of the catalog applies: %v, want %v", name, got, want)
		}
	}
}

func TestCredentialsAreRenewed(t *testing.T) {
	for _, exists := range []bool{true, false} {
		catalog, c := open(t, "prod", "")
		var minutes atomic.Int64
		c.now = func() time.Time { return time.Unix(minutes.Load()*60, 0) }
		handOut(catalog, func(n int64, body map[string]any) {
			body["config"] = map[string]string{
				"s3.access-key-id":               fmt.Sprint("key ", n),
				"s3.session-token-expires-at-ms": fmt.Sprint(c.now().Add(time.Hour).UnixMilli()),
			}
		})
		if !exists {
			catalog.Drop("db.events")
			schema := ice.NewSchema(0, ice.NestedField{ID: 1, Name: "id", Type: ice.PrimitiveTypes.Int32})
			d := Definition{Schema: schema, Spec: ice.UnpartitionedSpec, Order: icetable.UnsortedSortOrder}
			if _, err := c.Stage(t.Context(), d); err != nil {
				t.Fatal(err)
			}
		}
		load(t, c, "s3://lake/events")
		at := func(minute int64, want string) {
			t.Helper()
			minutes.Store(minute)
			wantKey(t, c, "s3://lake/events/a", want)
		}
		at(29, "key 1")
		at(31, "key 2")
		at(60, "key 2")
		catalog.SetRelay(func(*http.Request, func() answer) answer {
			return icebergtest.Refusal(http.StatusBadGateway, "down")
		})
		at(90, "key 2")
		at(92, "the credentials for the table db.events have expired: catalog "+catalog.URI)
	}
}

func TestEachStoreSendsTheCredentialsOfTheTable(t *testing.T) {
	var last atomic.Value
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		last.Store(fmt.Sprint(r.Header, r.URL))
		w.WriteHeader(http.StatusNotFound)
	}))
	t.Cleanup(store.Close)
	catalog, c := open(t, "prod", "")
	t.Setenv("AWS_ENDPOINT_URL", store.URL)
	t.Setenv("STORAGE_EMULATOR_HOST", store.URL)
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName=lake;AccountKey=b3du;BlobEndpoint="+store.URL+"/lake")
	handOut(catalog, func(_ int64, body map[string]any) {
		body["config"] = map[string]string{
			"s3.access-key-id": "id", "s3.secret-access-key": "secret", "s3.session-token": "granted",
			"gcs.oauth2.token": "granted", "adls.sas-token.lake.dfs.core.windows.net": "sv=1&sig=granted",
		}
	})
	set := stores.New(stores.Options{Config: storage.Default()})
	set.Accept(c)
	for _, bucket := range []string{"s3://lake", "gs://lake", "abfss://lake@lake.dfs.core.windows.net"} {
		load(t, c, bucket+"/events")
		for key, want := range map[string]bool{"events/a": true, "other/a": false} {
			b, err := set.Bucket(t.Context(), parse(t, bucket+"/"+key))
			if err != nil {
				t.Fatal(err)
			}
			_, _, err = b.Get(t.Context(), key)
			if got := fmt.Sprint(last.Swap("")); !strings.Contains(got, "lake") || strings.Contains(got, "granted") != want {
				t.Errorf("%s/%s: got the request %q (%v), want one that has the token: %v", bucket, key, got, err, want)
			}
		}
	}
	if err := set.Close(); err != nil {
		t.Error(err)
	}
}
