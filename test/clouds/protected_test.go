package clouds

import (
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/lease"
)

// firstBlob writes the ids 1, 2 and 3, and returns the key of the file with the id 1 and a client of the SDK for it.
func (l *lake) firstBlob() (string, *blob.Client) {
	l.Helper()
	l.sluice(l.job("error", 1, 2, 3)...)
	c, err := containerOf(l.name)
	l.must(err)
	key := l.keys("mart/k=1/")[0]
	return key, c.NewBlobClient(key)
}

// leasedBlob requires a refusal before the commit, because the listing shows the lease.
func leasedBlob(l *lake) {
	key, b := l.firstBlob()
	holder, err := lease.NewBlobClient(b, nil)
	l.must(err)
	const forever = -1
	_, err = holder.AcquireLease(l.Context(), forever, nil)
	l.must(err)

	r := l.start(nil, l.job("overwrite", 4)...)
	code := r.wait()
	l.want("1 2 3")
	if out := r.output.String(); code != 2 || !strings.Contains(out, key+", which has a lease") {
		l.Fatalf("exit code %d, want a refusal that names %s and its lease:\n%s", code, key, out)
	}

	l.sluice(l.job("overwrite_partitions", 12)...)
	l.want("1 3 12")

	_, err = holder.ReleaseLease(l.Context(), nil)
	l.must(err)
	l.sluice(l.job("overwrite", 4)...)
	l.want("4")
}

// blobWithSnapshot requires a failure after the commit, because only the delete shows the snapshot.
func blobWithSnapshot(l *lake) {
	key, b := l.firstBlob()
	created, err := b.CreateSnapshot(l.Context(), nil)
	l.must(err)
	snapshot, err := b.WithSnapshot(*created.Snapshot)
	l.must(err)

	out := l.exits(1, nil, l.job("overwrite", 4)...)
	if !strings.Contains(out, key) || !strings.Contains(out, "is committed") {
		l.Errorf("want a failure that names %s and the commit:\n%s", key, out)
	}
	if got := l.ids(); got != "1 4" {
		l.Errorf("the mart has the ids %s, want the new one and that of the blob with the snapshot", got)
	}

	_, err = snapshot.Delete(l.Context(), nil) // it fails if the job has removed the snapshot
	l.must(err)
	l.gc()
	l.want("4")
}
