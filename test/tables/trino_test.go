//sluice:part trino

package tables

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage/s3test"
)

// TestTrinoAfterSluice plays one history each of a directory, a bucketed table, Delta and Iceberg. They share a server,
// whose start takes longer than a history.
func TestTrinoAfterSluice(t *testing.T) {
	k := newKit(t)
	store := s3test.Start(t) // Trino changes Delta tables only in a bucket
	store.Bucket(t, "lake")
	k.useS3(strings.TrimPrefix(store.URL, "http://"))
	k.startCatalog(t.TempDir())
	trino := k.startTrino(k.trinoCatalogs(store.URL))
	for _, kind := range []string{"directory", "bucketed", "delta", "iceberg"} {
		t.Run(kind, func(t *testing.T) {
			run(t, k.env, k.python, "check_trino_turns.py", k.sluice, trino, kind, "--seed", fmt.Sprint(*firstSeed),
				"--bucket", filepath.Join(store.Dir, "lake"))
		})
	}
}

// trinoCatalogs returns the properties of each catalog, after startCatalog. The retentions are 0, so that a history can
// remove old files.
func (k *kit) trinoCatalogs(s3Endpoint string) map[string][]string {
	dir := k.TempDir()
	return map[string][]string{
		"hive": {"connector.name=hive", "hive.metastore=file", "hive.metastore.catalog.dir=file://" + dir + "/hive",
			"hive.security=allow-all", "hive.non-managed-table-writes-enabled=true",
			"hive.temporary-staging-directory-path=" + dir + "/staging"},
		"iceberg": {"connector.name=iceberg", "iceberg.catalog.type=rest", "iceberg.rest-catalog.uri=" + k.catalog,
			"iceberg.expire_snapshots.min-retention=0s", "iceberg.remove_orphan_files.min-retention=0s"},
		"delta": append(trinoS3(s3Endpoint), "connector.name=delta_lake", "hive.metastore=file",
			"hive.metastore.catalog.dir=file://"+dir+"/delta", "delta.register-table-procedure.enabled=true",
			"delta.enable-non-concurrent-writes=true", "delta.vacuum.min-retention=0s"),
	}
}

// trinoS3 returns the properties with which a catalog finds the test's S3 server.
func trinoS3(endpoint string) []string {
	return []string{"hive.s3.endpoint=" + endpoint, "hive.s3.path-style-access=true", "hive.s3.region=" + s3test.Region,
		"hive.s3.aws-access-key=" + s3test.AccessKey, "hive.s3.aws-secret-key=" + s3test.SecretKey}
}

// startTrino starts a server on loopback with the properties of some catalogs, and returns its URL. It runs Java
// without Trino's launcher, so that the process which the test kills is the server.
func (k *kit) startTrino(catalogs map[string][]string) string {
	k.Helper()
	env, dir := installFromConda(k.T, "trino", "trino-server", trinoVersion), k.TempDir()
	home, port := filepath.Join(env, "opt", "trino-server"), k.port()
	url := "http://127.0.0.1:" + port
	write := func(name string, lines ...string) {
		must(k.T, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o777))
		must(k.T, os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(lines, "\n")), 0o666))
	}
	write("etc/config.properties", "coordinator=true", "http-server.http.port="+port, "discovery.uri="+url,
		"node.environment=test", "node.bind-ip=127.0.0.1", "node.internal-address=127.0.0.1",
		"http-server.log.enabled=false", "task.concurrency=1")
	// Trino loads all plugins of its directory, so that has only those of the catalogs.
	must(k.T, os.Mkdir(filepath.Join(dir, "plugin"), 0o777))
	plugins := map[string]string{"hive": "hive", "iceberg": "iceberg", "delta": "delta-lake"}
	for name, properties := range catalogs {
		write("etc/catalog/"+name+".properties", properties...)
		plugin := filepath.Join("plugin", plugins[name])
		must(k.T, os.Symlink(filepath.Join(home, plugin), filepath.Join(dir, plugin)))
	}
	args := append(k.javaOptions(), "-Djdk.attach.allowAttachSelf=true", "-Dconfig=etc/config.properties",
		"-cp", filepath.Join(home, "lib", "*"), "io.trino.server.TrinoServer")
	cmd := command(k.T, k.env, filepath.Join(env, "bin", "java"), args...)
	cmd.Dir = dir
	startServer(k.T, "Trino", cmd).await(func() error { return trinoHasStarted(url) })
	return url
}

func trinoHasStarted(url string) error {
	answer, err := http.Get(url + "/v1/info")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	info := struct{ Starting bool }{Starting: true}
	if err := json.NewDecoder(answer.Body).Decode(&info); err != nil {
		return err
	}
	if info.Starting {
		return errors.New("the server is starting")
	}
	return nil
}
