package main

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

const (
	methodHeader = "X-Amz-Server-Side-Encryption"
	kmsKeyHeader = methodHeader + "-Aws-Kms-Key-Id"
)

// kmsLake is the bucket s3://lake. As in S3, an object gets the encryption that its request asks for, or else the
// default, and the answers state it. An encryption is written as "METHOD KEY". Likewise it gets tags, which the answers
// count.
type kmsLake struct {
	*testing.T
	dir string // of the server

	mu       sync.Mutex
	usual    string            // the default
	demanded string            // by the policy; "" for nothing
	objects  map[string]string // the encryption by path
	created  map[string]string // that of the objects of the last command
	tags     map[string]string // by path, as the query of a URL
	heads    int               // of data files, by the last command
}

func newKMSLake(t *testing.T) *kmsLake {
	t.Chdir(t.TempDir())
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	target, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	l := &kmsLake{T: t, usual: "AES256", objects: map[string]string{}, tags: map[string]string{},
		created: map[string]string{}, dir: server.Dir}
	proxy := httputil.NewSingleHostReverseProxy(target)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("tagging") {
			l.answerTags(w, r.URL.Path)
			return
		}
		if l.accepts(w.Header(), r) {
			proxy.ServeHTTP(w, r)
			return
		}
		http.Error(w, "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>", http.StatusForbidden)
	}))
	t.Cleanup(front.Close)
	s3test.Env(t, front.URL)
	l.setEnv("", "")
	writeFile(t, "a.csv", "id,pay\n1,10\n2,20\n")
	writeFile(t, "b.csv", "id,pay\n3,30\n4,40\n")
	return l
}

func (l *kmsLake) accepts(answer http.Header, r *http.Request) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	query, name := r.URL.Query(), r.URL.Path
	if (r.Method == http.MethodPut && !query.Has("uploadId")) || (r.Method == http.MethodPost && query.Has("uploads")) {
		asked := strings.TrimSpace(r.Header.Get(methodHeader) + " " + r.Header.Get(kmsKeyHeader))
		if l.demanded != "" && asked != l.demanded {
			return false
		}
		l.objects[name] = cmp.Or(asked, l.usual)
		l.created[name], l.tags[name] = l.objects[name], r.Header.Get("X-Amz-Tagging")
	}
	if r.Method == http.MethodHead && strings.HasSuffix(name, ".parquet") && l.created[name] == "" {
		l.heads++
	}
	method, key, _ := strings.Cut(l.objects[name], " ")
	answer.Set(methodHeader, method)
	answer.Set(kmsKeyHeader, key)
	if tags := l.tags[name]; tags != "" {
		answer.Set("X-Amz-Tagging-Count", fmt.Sprint(1+strings.Count(tags, "&")))
	}
	return true
}

func (l *kmsLake) answerTags(w http.ResponseWriter, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	tags, err := url.ParseQuery(l.tags[name])
	if err != nil || len(tags) == 0 {
		l.Errorf("the tags of %s are requested, although no answer has counted any: %v", name, err)
	}
	answer := "<Tagging><TagSet>"
	for key := range tags {
		answer += "<Tag><Key>" + key + "</Key><Value>" + tags.Get(key) + "</Value></Tag>"
	}
	if _, err := io.WriteString(w, answer+"</TagSet></Tagging>"); err != nil {
		l.Error(err)
	}
}

func (l *kmsLake) configure(usual, demanded string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.usual, l.demanded = usual, demanded
}

func (l *kmsLake) setEnv(method, key string) {
	l.Setenv(storage.EncryptionEnv, method)
	l.Setenv(storage.KMSKeyEnv, key)
}

// run returns the exit code and all output of a command, in one line.
func (l *kmsLake) run(command string) (code int, said string) {
	l.mu.Lock()
	l.created, l.heads = map[string]string{}, 0
	l.mu.Unlock()
	r := sluice(l.T, strings.Fields(command)...)
	return r.code, strings.Join(strings.Fields(r.stdout+r.stderr), " ")
}

// writes runs a command whose data files must get one encryption, and all other objects another one.
func (l *kmsLake) writes(command, ofData, ofOthers string) (said string) {
	l.Helper()
	code, said := l.run(command)
	l.mu.Lock()
	defer l.mu.Unlock()
	files := 0
	for name, got := range l.created {
		want := ofOthers
		if strings.HasSuffix(name, ".parquet") || strings.HasSuffix(name, ".csv") {
			want = ofData
			files++
		} else if strings.Contains(name, "manifest") { // tasks write these, too
			continue
		}
		if got != want {
			l.Errorf("%s: %s has %q, want %q", command, name, got, want)
		}
	}
	if code != 0 || files == 0 {
		l.Fatalf("%s: exit code %d and %d files: %s", command, code, files, said)
	}
	return said
}

// load appends a.csv and b.csv, each with an encryption that the variables choose.
func (l *kmsLake) load(out, ofA, ofB string) {
	l.Helper()
	for i, how := range []string{ofA, ofB} {
		method, key, _ := strings.Cut(how, " ")
		l.setEnv(method, key)
		l.writes(fmt.Sprintf("repartition %c.csv -n 1 --mode append --out %s", 'a'+i, out), how, how)
	}
	l.setEnv("", "")
}

func TestNewFilesGetTheKeyOfTheirDataset(t *testing.T) {
	testpart.Only(t, "guards")
	const payroll = "aws:kms payroll"
	l := newKMSLake(t)
	writeFile(t, "c.csv", "id,pay\n7,70\n")
	writeFile(t, "one.csv", "id,pay\n1,11\n")
	writeFile(t, "wide.csv", "id,pay\n5,1.5\n")
	for i, c := range []struct{ format, writers string }{{}, {" --format delta", " --assume-safe-writers"}} {
		out := fmt.Sprint("s3://lake/", i)
		l.load(out+c.format+c.writers, payroll, payroll)
		for _, command := range []string{
			"repartition b.csv -n 1 --mode upsert --unique-by id --out OUT", // replaces a whole file
			"repartition c.csv -n 1 --mode append --out OUT",
			"compact OUT",
			"repartition one.csv -n 1 --mode upsert --unique-by id --out OUT",
			"delete OUT --where id=2",
			"repartition OUT -n 2 --execution staged --mode overwrite --out OUT",
			"repartition a.csv b.csv -n 1 --mode overwrite --out OUT",
		} {
			command = strings.ReplaceAll(command, "OUT", out) + c.writers
			if said := l.writes(command, payroll, "AES256"); strings.Contains(said, "key") {
				t.Errorf("%s: want no note: %s", command, said)
			}
		}
		l.writes("repartition "+out+" -n 1 --out "+out+"-copy", "AES256", "AES256")
	}
	l.writes("repartition wide.csv -n 1 --mode append --widen --out s3://lake/0", payroll, "AES256")

	l.load("s3://lake/twice", "aws:kms:dsse payroll", payroll)
	l.writes("compact s3://lake/twice", "aws:kms:dsse payroll", "AES256")
	inheriting := l.heads
	l.load("s3://lake/chosen", payroll, payroll)
	l.setEnv("aws:kms", "payroll")
	l.writes("compact s3://lake/chosen", payroll, payroll)
	if inheriting > l.heads {
		t.Errorf("%d HEADs of old files, want %d: their GETs state the key", inheriting, l.heads)
	}
}

func TestOtherKMSKeysAreNamed(t *testing.T) {
	testpart.Only(t, "guards")
	l := newKMSLake(t)
	l.configure("aws:kms usual", "")
	for i, c := range []struct{ a, b, want, says string }{
		{"AES256", "AES256", "aws:kms usual", ""},
		{"aws:kms usual", "aws:kms usual", "aws:kms usual", ""},
		{"aws:kms old", "aws:kms old", "aws:kms old", "key old of the old ones, although the bucket's default is usual"},
		{"aws:kms old", "AES256", "aws:kms old", "key old of the old ones"},
	} {
		out := fmt.Sprint("s3://lake/", i)
		l.load(out, c.a, c.b)
		said := l.writes("compact "+out, c.want, "aws:kms usual")
		if !strings.Contains(said, c.says) || (c.says == "" && strings.Contains(said, "key")) {
			t.Errorf("%s and %s: want %q in %s", c.a, c.b, c.says, said)
		}
	}
}

func TestVariablesSatisfyAPolicyOnEncryption(t *testing.T) {
	testpart.Only(t, "guards")
	l := newKMSLake(t)
	l.load("s3://lake/t", "aws:kms old", "aws:kms old")
	l.configure("AES256", "aws:kms new")
	for _, c := range []struct{ method, key, says string }{
		{"", "", "if the bucket's policy demands encryption, set AWS_SERVER_SIDE_ENCRYPTION and AWS_SSE_KMS_KEY_ID"},
		{"aws:kms", "old", "policy must accept aws:kms old"},
		{"AES256", "new", "takes no key"},
		{"sse-c", "", "not supported"},
	} {
		l.setEnv(c.method, c.key)
		if code, said := l.run("compact s3://lake/t"); code != 2 || !strings.Contains(said, c.says) {
			t.Errorf("%q and %q: exit code %d, want 2 and %q: %s", c.method, c.key, code, c.says, said)
		}
	}
	if code, said := l.run("repartition s3://lake/t -n 1 --out local"); code != 0 {
		t.Errorf("a job that only reads the bucket needs no valid variables: %s", said)
	}
	l.setEnv("", "new")
	if said := l.writes("compact s3://lake/t", "aws:kms new", "aws:kms new"); strings.Contains(said, "key") {
		t.Errorf("want no note: %s", said)
	}
}

func TestTheKMSKeyOfATableComesFirst(t *testing.T) {
	testpart.Only(t, "guards")
	const catalog, table = "PYICEBERG_CATALOG__PROD__", " --catalog prod"
	l := newKMSLake(t)
	t.Setenv(catalog+"URI", "sqlite:///catalog.db")
	t.Setenv(catalog+"WAREHOUSE", "s3://lake/tables")
	l.load("table:db.pay"+table, "aws:kms old", "aws:kms old")
	l.writes("compact db.pay"+table, "aws:kms old", "AES256")
	l.writes("delete db.pay --where id=1"+table, "aws:kms old", "AES256")

	t.Setenv(catalog+"S3__SSE__TYPE", "kms")
	t.Setenv(catalog+"S3__SSE__KEY", "stated")
	l.writes("delete db.pay --where id=2"+table, "aws:kms stated", "aws:kms stated")
	l.setEnv("aws:kms", "other")
	l.writes("delete db.pay --where id=3"+table, "aws:kms stated", "aws:kms stated")
}

func TestTextFilesKeepTheirKMSKey(t *testing.T) {
	testpart.Only(t, "gate")
	l := newKMSLake(t)
	const command = "repartition s3://lake/t -n 1 --format csv --mode overwrite --out s3://lake/t"
	l.setEnv("aws:kms", "old")
	l.writes("repartition a.csv -n 1 --format csv --out s3://lake/t", "aws:kms old", "aws:kms old")
	l.setEnv("", "")
	l.writes(command, "aws:kms old", "AES256")
}

func TestASingleFileKeepsItsKey(t *testing.T) {
	testpart.Only(t, "gate")
	l := newKMSLake(t)
	l.load("s3://lake/t/day=1", "aws:kms k", "aws:kms k")
	l.writes("convert a.csv s3://lake/t/day=2/a.parquet", "aws:kms k", "")
	l.setEnv("aws:kms", "own")
	l.writes("convert a.csv s3://lake/a.csv", "aws:kms own", "")
	l.setEnv("", "")
	l.writes("convert b.csv s3://lake/a.csv --mode overwrite", "aws:kms own", "")
	l.writes("convert b.csv s3://lake/b.csv", "AES256", "")
}

// ofTenants runs a command whose data files must have the key of their tenant. The tenant c has none.
func (l *kmsLake) ofTenants(command string) {
	l.Helper()
	code, said := l.run(command)
	l.mu.Lock()
	defer l.mu.Unlock()
	files := 0
	for name, got := range l.created {
		want := "AES256"
		if strings.HasSuffix(name, ".parquet") {
			files++
			if _, rest, _ := strings.Cut(name, "tenant="); rest[:1] != "c" {
				want = "aws:kms " + rest[:1]
			}
		}
		if got != want {
			l.Errorf("%s: %s has %q, want %q", command, name, got, want)
		}
	}
	if code != 0 || files == 0 || strings.Contains(said, "encryption") {
		l.Fatalf("%s: exit code %d and %d files: %s", command, code, files, said)
	}
}

func TestEachTenantKeepsItsKey(t *testing.T) {
	testpart.Only(t, "guards")
	l := newKMSLake(t)
	t.Setenv("PYICEBERG_CATALOG__PROD__URI", "sqlite:///catalog.db")
	t.Setenv("PYICEBERG_CATALOG__PROD__WAREHOUSE", "s3://lake/tables")
	const header = "id,tenant,day,pay\n"
	writeFile(t, "1.csv", header+"1,a,1,1\n2,b,1,1\n3,a,1,2\n4,b,1,2\n")
	writeFile(t, "2.csv", header+"5,a,1,1\n6,b,1,1\n7,c,1,1\n8,a,2,1\n9,b,2,1\n")
	writeFile(t, "3.csv", header+"1,a,1,3\n2,b,1,3\n10,b,3,3\n")
	for _, c := range []struct{ out, layout, creates, flags string }{
		{"s3://lake/plain", "tenant,day", "", ""},
		{"s3://lake/delta", "day,tenant", " --format delta", " --assume-safe-writers"},
		{"table:db.pay", "tenant,day", "", " --catalog prod"},
	} {
		to := " --partition-by " + c.layout + " --out " + c.out + c.flags
		for _, tenant := range []string{"a", "b"} {
			l.setEnv("aws:kms", tenant)
			l.writes("repartition 1.csv --mode append --where tenant='"+tenant+"'"+to+c.creates, "aws:kms "+tenant,
				"aws:kms "+tenant)
		}
		l.setEnv("", "")
		for _, command := range []string{
			"repartition 2.csv --mode append" + to,
			"compact " + c.out + c.flags,
			"repartition 3.csv --mode upsert --unique-by id" + to,
			"delete " + c.out + " --where pay=2" + c.flags,
			"repartition " + c.out + " --mode overwrite --execution staged" + to,
			"repartition 2.csv --mode overwrite_partitions" + to,
			"repartition 2.csv --mode overwrite" + to,
		} {
			l.ofTenants(command)
		}
	}
	l.ofTenants("repartition 1.csv --where tenant='b' --select id,pay -n 1 --out s3://lake/plain/tenant=b/day=9")
	const again = "repartition s3://lake/plain --mode overwrite --out s3://lake/plain --partition-by "
	l.refuses(again + "day")
	l.ofTenants(again + "tenant")
}

// refuses runs a command that must not mix two keys.
func (l *kmsLake) refuses(command string) {
	l.Helper()
	code, said := l.run(command)
	if code != 2 || !strings.Contains(said, "different encryption keys") || !strings.Contains(said, storage.KMSKeyEnv) {
		l.Errorf("%s: exit code %d, want a refusal: %s", command, code, said)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for name := range l.created {
		if strings.HasSuffix(name, ".parquet") {
			l.Errorf("%s has written %s", command, name)
		}
	}
}

func TestOnlyAJobThatMixesTwoKeysNeedsAStatedOne(t *testing.T) {
	testpart.Only(t, "guards")
	l := newKMSLake(t)
	l.load("s3://lake/t", "aws:kms old", "aws:kms new")
	const mixes = "repartition s3://lake/t -n 1 --mode overwrite --out s3://lake/t"
	l.refuses(mixes + " --dry-run")
	l.refuses(mixes)
	if code, said := l.run("compact s3://lake/t"); code != 0 || !strings.Contains(said, "keys or tags are not merged") {
		t.Errorf("exit code %d, want the reason why nothing is merged: %s", code, said)
	}
	l.setEnv("", "new")
	l.writes("compact s3://lake/t", "aws:kms new", "aws:kms new")
}

func TestANewPartitionNamesAKeyThatIsNotTheDefault(t *testing.T) {
	testpart.Only(t, "guards")
	l := newKMSLake(t)
	l.configure("aws:kms usual", "")
	for key, isNoted := range map[string]bool{"old": true, "usual": false} {
		out := "s3://lake/" + key
		l.load(out+"/day=1", "aws:kms "+key, "aws:kms "+key)
		for _, isNew := range []bool{true, false} {
			said := l.writes("repartition a.csv -n 1 --mode append --out "+out+"/day=2", "aws:kms "+key, "aws:kms usual")
			if strings.Contains(said, "although the bucket's default is usual") != (isNoted && isNew) {
				t.Errorf("with the key %s, in a new partition: %v: %s", key, isNew, said)
			}
		}
	}
}

func TestSmallFilesGetTheKeyOfOneThatStays(t *testing.T) {
	testpart.Only(t, "gate")
	l := newKMSLake(t)
	l.load("s3://lake/t", "aws:kms k", "AES256")
	l.writes("delete s3://lake/t --where id=3", "aws:kms k", "AES256")
}

func TestAClusterGetsTheKeyOfTheSubmitter(t *testing.T) {
	withToken(t)
	t.Setenv(storage.KMSKeyEnv, "pay")
	t.Setenv(storage.ScopeEnv, "scope")
	f := newFakeCluster()
	cluster := clusterCall(f.serve(t))
	for i, c := range []struct{ out, want string }{
		{"s3a://lake/pay", "pay"}, {"az://lake/pay", "scope"}, {"gs://lake/pay", ""}, {"/lake/pay", ""},
	} {
		if r := cluster.run(t, "submit", "-f", jobFile(t, ""), "--out", c.out); r.code != 0 {
			t.Fatal(r.stderr)
		}
		f.mu.Lock()
		for _, spec := range []model.JobSpec{f.submitted[i], f.submitted[i].CompactingRun()} {
			keys := lists.Of(spec.Encryption, func(e model.Encryption) string { return e.Key })
			if got := strings.Join(keys, " "); got != c.want {
				t.Errorf("%s: the job states %q, want %q", c.out, got, c.want)
			}
		}
		f.mu.Unlock()
	}
}

func TestTheKeyOfTheCoordinatorPrecedesThatOfTheSubmitter(t *testing.T) {
	testpart.Only(t, "gate")
	l := newKMSLake(t)
	l.load("s3://lake/t", "aws:kms stored", "aws:kms stored")
	for own, want := range map[string]string{"": "aws:kms submitter", "coordinator": "aws:kms coordinator"} {
		l.setEnv("", own)
		l.run("version") // forgets what was created
		spec := model.JobSpec{Input: []string{"a.csv"}, Out: "s3://lake/t", N: 1, Mode: model.ModeAppend,
			Encryption: []model.Encryption{{Method: model.ByKMS, Key: "submitter"}}}
		if _, err := client.Run(t.Context(), spec, client.Options{}); err != nil {
			t.Fatal(err)
		}
		for name, got := range l.created {
			if strings.HasSuffix(name, ".parquet") && got != want {
				t.Errorf("%s has %q, want %q", name, got, want)
			}
		}
	}
}
