package tables

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/postgrestest"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/test/programs"
)

const outputsWithoutJava = "directory bucket delta iceberg"

// sparkShare is the number of histories of TestRowHistories for each one with Spark, which costs ten times as much.
const sparkShare = 50

var (
	numRowHistories = flag.Int("row-histories", 4, "the number of histories of TestRowHistories for each output")
	rowOutputs      = flag.String("row-outputs", outputsWithoutJava,
		"the outputs of TestRowHistories; also sqlite, postgres, and with fewer histories spark-delta and spark-iceberg")
)

// TestRowHistories compares histories of deletes, upserts, appends and compactions with a model in DuckDB. With the
// flag -artifacts, the inputs of a failed history stay, and so does a directory or a Delta table.
//
//sluice:part guards
func TestRowHistories(t *testing.T) {
	playRows(t, *rowOutputs, *firstSeed, *numRowHistories, (*numRowHistories+sparkShare-1)/sparkShare)
}

// TestMoreRowHistories has the seeds after those of TestRowHistories.
//
//sluice:part faults
func TestMoreRowHistories(t *testing.T) { playRows(t, outputsWithoutJava, 5, 60, 0) }

// TestRowHistoriesWithSparkOnDelta adds deletion vectors, column mapping and row tracking.
//
//sluice:part delta
func TestRowHistoriesWithSparkOnDelta(t *testing.T) { playRows(t, "spark-delta", 1, 0, 4) }

// TestRowHistoriesWithSparkOnIceberg adds all kinds of deletes, transforms of partitions, and row lineage.
//
//sluice:part iceberg
func TestRowHistoriesWithSparkOnIceberg(t *testing.T) { playRows(t, "spark-iceberg", 1, 0, 10) }

// TestRowHistoriesInSQLCatalogs adds pyiceberg's simultaneous commits, and a kill at each step of each kind of job.
//
//sluice:part catalogs
func TestRowHistoriesInSQLCatalogs(t *testing.T) { playRows(t, "sqlite postgres", 1, 20, 0) }

func isMadeBySpark(output string) bool { return strings.HasPrefix(output, "spark-") }
func isInDatabase(output string) bool  { return output == "sqlite" || output == "postgres" }
func usesSpark(output string) bool     { return isMadeBySpark(output) || isInDatabase(output) }

// playRows starts the servers, and runs the package row_histories for each of some outputs, which are separated by
// spaces or commas. An output that Spark makes gets numWithSpark histories, and any other n.
func playRows(t *testing.T, list string, seed uint64, n, numWithSpark int) {
	outputs := strings.Fields(strings.ReplaceAll(list, ",", " "))
	k := newRowKit(t, slices.ContainsFunc(outputs, usesSpark))
	store, catalog := s3test.Start(t), icebergtest.NewCatalog(t)
	store.Bucket(t, "lake")
	k.useS3(strings.TrimPrefix(store.URL, "http://"))
	work, warehouse := t.ArtifactDir(), icebergtest.Local(catalog.Warehouse)
	allowed := []string{work, "s3://lake", warehouse, catalog.URI}
	if slices.ContainsFunc(outputs, usesSpark) {
		tables := t.TempDir()
		k.startCatalog(tables)
		allowed = append(allowed, tables, k.catalog)
	}
	for _, output := range outputs {
		if isInDatabase(output) {
			k.configureSQLCatalog(output, warehouse)
		}
	}
	killable := filepath.Join(t.TempDir(), "sluice-killable")
	must(t, programs.Build(filepath.Join("..", ".."), killable, "crashpoints"))
	site := []string{"--sluice", k.sluice, "--killable", killable, "--coordinator", k.startCluster(allowed...),
		"--work", work, "--bucket", filepath.Join(store.Dir, "lake"), "--warehouse", warehouse}

	var spark sync.Mutex // the first script that uses Spark starts it
	for _, output := range outputs {
		t.Run(output, func(t *testing.T) {
			t.Parallel()
			uri, histories := catalog.URI, n
			if usesSpark(output) {
				spark.Lock()
				defer spark.Unlock()
			}
			switch {
			case isMadeBySpark(output):
				uri, histories = k.catalog, numWithSpark
			case isInDatabase(output):
				uri = output
			}
			run(t, k.env, k.python, append([]string{"-m", "row_histories", output, "--catalog", uri,
				"--seed", fmt.Sprint(seed), "--histories", fmt.Sprint(histories)}, site...)...)
		})
	}
}

// configureSQLCatalog gives later processes the catalog "sqlite" or "postgres".
func (k *kit) configureSQLCatalog(name, warehouse string) {
	uri := "sqlite:///" + filepath.Join(k.work, "sqlite.db")
	if name == "postgres" {
		uri = "postgresql+psycopg2://me:hunter2%2F@" + postgrestest.Start(k.T) + "/postgres"
	}
	prefix := "PYICEBERG_CATALOG__" + strings.ToUpper(name)
	k.env = append(k.env, prefix+"__URI="+uri, prefix+"__WAREHOUSE=file://"+warehouse)
}

// newRowKit returns a kit with the Python of the package's tests, which has DuckDB.
func newRowKit(t *testing.T, withSpark bool) *kit {
	t.Helper()
	venv, err := filepath.Abs(filepath.Join("..", "..", "python", ".venv"))
	must(t, err)
	stamps := []string{".tables"}
	if withSpark {
		stamps = append(stamps, ".spark")
	}
	for _, stamp := range stamps {
		if _, err := os.Stat(filepath.Join(venv, stamp)); err != nil {
			t.Skip("needs Python packages: make python/.venv/" + stamp)
		}
	}
	return newKitWith(t, filepath.Join(venv, "bin", "python"))
}
