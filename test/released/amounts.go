package released

import (
	"fmt"
	"strings"
)

// LateCodesFlags let each file of LateCodesInput have a map task of its own, if the job is staged.
var LateCodesFlags = []string{"--partition-by", "shop", "--split-size", "1MiB"}

// LateCodesInput returns CSV files by name. For the shop a, releases up to Fifth write a page of codes after a PLAIN
// page, because its amounts repeat only in the smaller file, which is read later. Those of the shop b always repeat.
func LateCodesInput() map[string]string {
	amounts := func(shop string, different int) string {
		var b strings.Builder
		b.WriteString("shop,amount\n")
		for row := range 3000 {
			fmt.Fprintf(&b, "%s,%d\n", shop, row%different)
		}
		return b.String()
	}
	return map[string]string{"1.csv": amounts("a", 3000), "2.csv": amounts("a", 7), "3.csv": amounts("b", 7)}
}
