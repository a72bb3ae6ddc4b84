package kubernetes

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/sluice-engine/sluice/test/referee"
)

// bucket is the beginning of the URLs of all data.
const bucket = "s3://lake/"

// lake reads and writes the bucket of a namespace without Sluice: with the SDK of AWS, and with DuckDB.
type lake struct {
	t *testing.T
	// endpoint is the URL of the S3 server on loopback.
	endpoint string
	client   *s3.Client
	judge    *referee.Referee
	// events is a copy of landing, which is downloaded for the first comparison.
	events *referee.Dataset
}

func newLake(n *namespace) *lake {
	n.t.Helper()
	judge, err := referee.New(n.t.TempDir())
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { judge.Close() })
	endpoint := "http://" + n.forward("s3", "7070")
	client := s3.New(s3.Options{
		BaseEndpoint: &endpoint,
		Region:       "us-east-1",
		UsePathStyle: true,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "sluice", SecretAccessKey: "sluice-secret"}, nil
		}),
	})
	return &lake{t: n.t, endpoint: endpoint, client: client, judge: judge}
}

func (l *lake) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// upload stores a file as the object with a URL.
func (l *lake) upload(path, url string) {
	l.t.Helper()
	file, err := os.Open(path)
	l.must(err)
	defer file.Close()
	_, err = l.client.PutObject(l.t.Context(),
		&s3.PutObjectInput{Bucket: new("lake"), Key: new(strings.TrimPrefix(url, bucket)), Body: file})
	l.must(err)
}

// download returns a new directory with the Parquet files below a URL.
func (l *lake) download(url string) string {
	l.t.Helper()
	dir, prefix := l.t.TempDir(), strings.TrimPrefix(url, bucket)+"/"
	pages := s3.NewListObjectsV2Paginator(l.client, &s3.ListObjectsV2Input{Bucket: new("lake"), Prefix: &prefix})
	for pages.HasMorePages() {
		page, err := pages.NextPage(l.t.Context())
		l.must(err)
		for _, object := range page.Contents {
			if strings.HasSuffix(*object.Key, ".parquet") {
				l.save(*object.Key, filepath.Join(dir, strings.TrimPrefix(*object.Key, prefix)))
			}
		}
	}
	return dir
}

func (l *lake) save(key, path string) {
	l.t.Helper()
	object, err := l.client.GetObject(l.t.Context(), &s3.GetObjectInput{Bucket: new("lake"), Key: &key})
	l.must(err)
	defer object.Body.Close()
	content, err := io.ReadAll(object.Body)
	l.must(err)
	l.must(os.MkdirAll(filepath.Dir(path), 0o777))
	l.must(os.WriteFile(path, content, 0o666))
}

// checkEvents requires that an output has the rows of landing, partitioned by type.
func (l *lake) checkEvents(url string) {
	l.t.Helper()
	if l.events == nil {
		events, err := l.judge.Input(l.t.Context(), l.download(landing))
		l.must(err)
		l.events = events
	}
	output, err := l.judge.Output(l.t.Context(), l.download(url), l.events, "type")
	l.must(err)
	if err := l.judge.Compare(l.t.Context(), l.events, output, "type"); err != nil {
		l.t.Errorf("%s: %v", url, err)
	}
}
