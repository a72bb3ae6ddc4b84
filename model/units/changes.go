package units

import (
	"fmt"

	"github.com/sluice-engine/sluice/model"
)

// Upserted describes what an upsert does with the rows. It mentions deletes only if the input has some that count.
func Upserted(c *model.RowChanges) string {
	text := fmt.Sprintf("%s inserted, %s replaced, ", Count(c.Inserted), Count(c.Replaced))
	if c.Deleted+c.Unmatched > 0 {
		text += Count(c.Deleted) + " deleted, "
	}
	if c.Unmatched > 0 {
		text += Counted(c.Unmatched, "delete") + " without a stored row, "
	}
	return text + fmt.Sprintf("%s skipped as duplicate or outdated, %s removed", Count(c.Superseded),
		Counted(c.Removed-c.Deleted, "stored duplicate"))
}
