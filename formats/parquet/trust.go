package parquet

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
)

// Some writers state wrong bounds. They are removed when the footer is checked, so that no filter skips rows by them,
// no sort relies on them, and no copied chunk passes them on.

var (
	// polarsWriter includes the library with which early releases of Polars have signed their files.
	polarsWriter = lazy.Regexp(`^(Polars|Arrow2)\b`)
	// repairedPolars are the releases from 2.0.0 on. Those before it do not state their version.
	repairedPolars = lazy.Regexp(`^Polars.* version ([2-9]|[1-9]\d+)\.\d+\.\d+( |$)`)
)

// boundsRule decides whether the bounds of a leaf can be used. It is made once for all chunks of the leaf.
type boundsRule struct {
	order page.Order
	width int // 0 for byte arrays
	// faulty states that the writer is known to get the bounds of this type wrong.
	faulty bool
}

// boundsRules returns the rule of each leaf in the files of a writer.
//
// Polars stores decimals of more than 18 digits as bytes, and has compared the bounds of their pages without the sign
// (pola-rs/polars#29347). The result looks plausible, but can miss all negative or all positive values.
func boundsRules(sc *schema.Schema, createdBy string) []boundsRule {
	ignoresSign := polarsWriter().MatchString(createdBy) && !repairedPolars().MatchString(createdBy)
	return lists.Of(Leaves(sc), func(leaf *schema.Column) boundsRule {
		_, decimal := leaf.LogicalType().(schema.DecimalLogicalType)
		return boundsRule{order: page.OrderOf(leaf), width: vector.Width(leaf),
			faulty: ignoresSign && decimal && leaf.PhysicalType() == parquet.Types.FixedLenByteArray}
	})
}

// rejects reports whether the bounds of a chunk or a page may be wrong.
func (r *boundsRule) rejects(lo, hi []byte) bool {
	if r.faulty {
		return lo != nil || hi != nil
	}
	areValues := len(lo) > 0 && hi != nil && (r.width == 0 || (len(lo) == r.width && len(hi) == r.width))
	return areValues && r.order.Known() && r.order.Compare(lo, hi) > 0
}

// StatesWrongBounds reports whether the footer has bounds of a leaf that Sluice ignores, and other programs may trust.
func (f *File) StatesWrongBounds(leaf int) bool {
	return slices.ContainsFunc(f.meta.groups, func(g storedGroup) bool { return g.chunks[leaf].rejected })
}
