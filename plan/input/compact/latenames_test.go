package compact

import (
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/model"
)

func TestNamesBeyondAThousandFilesAreNoData(t *testing.T) {
	for _, p := range []model.FileName{"", "orders-{file}", "{file}_orders", "part-{task}-{file}_{uuid}"} {
		var names []string
		for _, file := range []int{0, 999, 1000, 2024, 202_405} {
			names = append(names, p.Of(0, file, uuid.Max.String())+".parquet")
		}
		if data := dataNames("mart", names, nameShape{}); len(data) > 0 {
			t.Errorf("%q count as data", data)
		}
	}
}
