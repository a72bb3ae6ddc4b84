package main

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model/layout"
)

// anyOutput is a dataset of one of the four kinds. to are the flags that write it, and from the words that read it.
type anyOutput struct {
	*scene
	kind, to, from string
}

func inEachOutput(t *testing.T, test func(o anyOutput)) {
	for _, kind := range drawnKinds {
		t.Run(kind, func(t *testing.T) {
			o := anyOutput{scene: newScene(t, "", ""), kind: kind, to: " --out mart", from: "mart"}
			switch kind {
			case "bucket":
				t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
				o.lake()
				o.to, o.from = " --out s3://lake/mart", "s3://lake/mart"
			case "delta":
				o.to += " --format delta"
			case "iceberg":
				catalog := " --catalog " + icebergtest.NewCatalog(t).URI
				o.to, o.from = " --out-table db.mart"+catalog, "table:db.mart"+catalog
			}
			test(o)
		})
	}
}

const lacksPartitionColumn = "lacks the partition column"

func TestARerunRemovesOnlyTheDuplicatesOfItsInput(t *testing.T) {
	testpart.Only(t, "guards")
	inEachOutput(t, func(o anyOutput) {
		o.write("old.csv", "id,ts,type\n1,2024-01-09,a\n1,2024-01-09,a\n2,2024-01-09,b\n3,2024-01-09,c\n")
		o.must("repartition old.csv --partition-by type" + o.to)
		stay := []string{"1,2024-01-09,a", "1,2024-01-09,a", "3,2024-01-09,c"}

		// The only row for c loses, so c is neither replaced nor a stray partition.
		o.write("new.csv", "id,ts,type\n1,2024-01-03,b\n1,2024-01-02,b\n4,2024-01-02,b\n4,2024-01-01,c\n")
		o.must("convert new.csv new.parquet")
		for _, job := range []string{
			"new.csv --mode overwrite_partitions",
			"new.parquet --mode overwrite_partitions --execution staged",
			`new.csv --mode overwrite --replace-where "type = 'b'"`,
		} {
			job = "repartition " + job + " --unique-by id --newest-by ts" + o.to
			var plan layout.Explanation
			o.check(json.Unmarshal([]byte(o.must(job+" --dry-run -o json").stdout), &plan))
			r := o.wantChanges(job, "", [4]int64{2, 0, 2, 0})
			if want := []string{"type=b"}; !slices.Equal(r.Removed.Names, want) || !slices.Equal(plan.Removed.Names, want) {
				o.Errorf("%s removes %q, and its dry run %q, want %q", job, r.Removed.Names, plan.Removed.Names, want)
			}
			o.wantOrders(o.from, append(stay, "1,2024-01-03,b", "4,2024-01-02,b")...)
		}

		const rerun = "repartition new.csv --mode overwrite_partitions --where \"type = 'b'\" --unique-by "
		o.wantSaid(o.must(rerun+"id"+o.to), lacksPartitionColumn+" type", true)
		o.wantSaid(o.must(rerun+"type,id"+o.to), lacksPartitionColumn, false)
		o.wantOrders(o.from, append(stay, "1,2024-01-02,b", "4,2024-01-02,b")...)

		o.refused(`repartition new.csv --mode overwrite --replace-where "type = 'b'" --unique-by id`+o.to, exitUsage, "type=c")
		o.refused(rerun+`id --delete-where "id = 1"`+o.to, exitUsage, "--mode upsert")
		o.write("null.csv", "id,ts,type\n,2024-01-01,b\n5,2024-01-01,b\n")
		o.refused("repartition null.csv --mode overwrite_partitions --unique-by id"+o.to, exitUsage, "is null")
		o.wantOrders(o.from, append(stay, "1,2024-01-02,b", "4,2024-01-02,b")...)

		o.wantSaid(o.must("repartition old.csv --mode overwrite_partitions --unique-by '*'"+o.to), lacksPartitionColumn, false)
		o.wantOrders(o.from, "1,2024-01-09,a", "2,2024-01-09,b", "3,2024-01-09,c")
	})
}

func TestTheKeyOfARerunCanHaveAComputedPartitionColumn(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachOutput(t, func(o anyOutput) {
		o.write("a.csv", "id,ts,type\n1,2024-01-01T08:00:00Z,a\n1,2024-01-01T09:00:00Z,b\n1,2024-01-02T08:00:00Z,c\n")
		job := "repartition a.csv --partition-by 'date(ts) as dt' --mode overwrite_partitions" + o.to + " --unique-by "
		o.wantSaid(o.must(job+"id,ts"), lacksPartitionColumn, false)
		o.wantSaid(o.must(job+"id,type"), lacksPartitionColumn, true)
		if o.kind == "iceberg" { // the name is that of a transform, and not of a column
			return
		}
		o.wantSaid(o.must(job+"id,dt"), lacksPartitionColumn, false)
		o.wantOrders(o.from, "1,2024-01-01T09:00:00Z,b", "1,2024-01-02T08:00:00Z,c")
	})
}

func TestARerunThatWidensAColumnLosesNoPartition(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("old.csv", "id,ts,type\n1,1,a\n2,1,b\n3,1,c\n")
	s.must("repartition old.csv --partition-by type --out mart")
	s.write("new.csv", "id,ts,type\n4,0.5,c\n4,1.5,b\n4,2.5,b\n")
	const job = "repartition new.csv --out mart --widen --mode overwrite"
	s.refused(job+"_partitions --unique-by id", exitUsage, "--replace-where")
	s.wantChanges(job+` --replace-where "type = 'b'" --unique-by id`, "", [4]int64{1, 0, 2, 0})
	s.wantOrders("mart", "1,1.0,a", "4,2.5,b", "3,1.0,c")
	s.wantChanges(job+"_partitions --unique-by id,type --type ts=string", "", [4]int64{2, 0, 1, 0})
	s.wantOrders("mart", "1,1.0,a", "4,2.5,b", "4,0.5,c")
}

func TestARerunKeepsTheKeysOfAppends(t *testing.T) {
	testpart.Only(t, "gate")
	inEachOutput(t, func(o anyOutput) {
		o.write("a.csv", "id,ts,type\n1,1,a\n1,2,a\n2,1,b\n")
		load := "repartition a.csv --partition-by type --mode append --key monday" + o.to
		o.must(load)
		o.must(`repartition a.csv --where "type = 'a'" --mode overwrite_partitions --unique-by id` + o.to)
		o.wantSaid(o.must(load), "nothing to do", true)
		o.wantOrders(o.from, "1,2,a", "2,1,b")
	})
}
