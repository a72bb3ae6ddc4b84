package storage_test

import (
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

func TestParseURL(t *testing.T) {
	for _, c := range []struct {
		in   string
		want storage.URL
		fail string
	}{
		{in: "s3://lake/landing/day=2021-08-28",
			want: storage.URL{Scheme: "s3", Bucket: "lake", Key: "landing/day=2021-08-28"}},
		{in: "s3a://lake/a b%20c?d#e", want: storage.URL{Scheme: "s3", Bucket: "lake", Key: "a b%20c?d#e"}},
		{in: "S3://lake", want: storage.URL{Scheme: "s3", Bucket: "lake"}},
		{in: "gs://lake/", want: storage.URL{Scheme: "gs", Bucket: "lake"}},
		{in: "gcs://lake/x", want: storage.URL{Scheme: "gs", Bucket: "lake", Key: "x"}},
		{in: "azblob://lake//x", want: storage.URL{Scheme: "azblob", Bucket: "lake", Key: "/x"}},
		{in: "s3:///x", fail: "has no bucket"},
		{in: "hdfs://x/y", fail: "unknown scheme"},
		{in: "lake/x", fail: "no scheme"},
		{in: "s3://lake?endpoint=http://x/y", fail: "AWS_ENDPOINT_URL"},
		{in: "s3://key:secret@lake/y", fail: "not a bucket name"},
		{in: "s3://lake/" + strings.Repeat("x", 1025), fail: "longer than"},
	} {
		got, err := storage.ParseURL(c.in)
		switch {
		case c.fail == "" && (err != nil || got != c.want):
			t.Errorf("%s: got %+v, %v; want %+v", c.in, got, err, c.want)
		case c.fail != "" &&
			(err == nil || !strings.Contains(err.Error(), c.fail) || model.AsFailure(err, "").Reason != model.ReasonUser):
			t.Errorf("%s: got %v, want a failure that says %q", c.in, err, c.fail)
		}
	}
}

func TestSpellingsOfAzure(t *testing.T) {
	const (
		own   = "azblob://box/a b"
		other = "azblob://box@other.blob.core.windows.net/a b"
	)
	for name, env := range map[string]map[string]string{
		"key":      {"ACCOUNT": "acct", "KEY": "k"},
		"emulator": {"ACCOUNT": "acct", "DOMAIN": "127.0.0.1:1"},
		"string":   {"ACCOUNT": "other", "CONNECTION_STRING": "AccountName=acct;AccountKey=k"},
		"endpoint": {"CONNECTION_STRING": "BlobEndpoint=https://acct.blob.core.windows.net/;SharedAccessSignature=s"},
	} {
		for _, variable := range []string{"ACCOUNT", "KEY", "DOMAIN", "CONNECTION_STRING", "SAS_TOKEN"} {
			t.Setenv("AZURE_STORAGE_"+variable, env[variable])
		}
		for in, want := range map[string]string{
			own: own, "az://box/a b": own, "abfs://box/a b": own, "abfss://box@acct.dfs.core.windows.net/a b": own,
			"WASBS://box@Acct.blob.core.windows.net/a b": own, "abfss://box@other.dfs.core.windows.net/a b": other,
			"azure://box/a b": own, "azure://acct.blob.core.windows.net/box/a b": own,
			"abfss://other.dfs.core.windows.net/box/a b": other,
			other: other, "az://box@acct.example.test/a b": "azblob://box@acct.example.test/a b",
		} {
			if got, err := storage.Absolute(in); got != want || err != nil {
				t.Errorf("%s: %s is %s, %v; want %s", name, in, got, err, want)
			}
		}
		const spark = "abfss://box@acct.dfs.core.windows.net/a"
		if got, _ := (storage.URL{Scheme: storage.Azure, Bucket: "box", Key: "a"}).Hadoop(); got != spark {
			t.Errorf("%s: Hadoop's URL is %s, want %s", name, got, spark)
		}
	}
	for _, in := range []string{"abfss://@acct.dfs.core.windows.net/a", "az://box@acct/a", "az://box@a.b:1/a"} {
		if _, err := storage.ParseURL(in); err == nil || !strings.Contains(err.Error(), "abfss://container@account") {
			t.Errorf("%s: got %v, want an error with the right form", in, err)
		}
	}
}

func TestLocalPath(t *testing.T) {
	for _, c := range []struct {
		in, local string
		ok        bool
	}{
		{"data/x", "data/x", true}, {"/data/x", "/data/x", true}, {"file:///data/x y", "/data/x y", true},
		{"file://localhost/data", "/data", true}, {"s3://lake/x", "", false}, {"a:b", "a:b", true},
		{"./a://b", "./a://b", true}, {"://x", "://x", true},
	} {
		local, ok, err := storage.LocalPath(c.in)
		if local != c.local || ok != c.ok || err != nil {
			t.Errorf("%s: got %q, %v, %v; want %q, %v", c.in, local, ok, err, c.local, c.ok)
		}
	}
	if _, _, err := storage.LocalPath("file://data/x"); err == nil {
		t.Error("file://data/x names a host, not a directory")
	}
}

func TestURLsThatHaveLostASlashAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("gs:", 0o777); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"s3:/lake/mart": "s3://lake/mart", "S3A:/lake": "s3a://lake", "gs:/lake/a": "gs://lake/a",
		"azblob:/box/a": "azblob://box/a", "abfss:/box/a": "abfss://box/a", "file:/data/a": "file:///data/a",
		"/home/ann/s3:/lake/mart": "s3://lake/mart", "./s3:/lake": "s3://lake",
	} {
		if _, err := storage.Absolute(path); err == nil || !strings.Contains(err.Error(), "write "+want+";") {
			t.Errorf("%s: the error is %v, want one that suggests %s", path, err, want)
		}
	}
	for _, path := range []string{"./gs:/a", "10:/a", "backup:/a", "s3:a", "mys3:/a", "s3://lake/s3:/a"} {
		if _, err := storage.Absolute(path); err != nil {
			t.Errorf("%s is refused, want a path: %v", path, err)
		}
	}
}
