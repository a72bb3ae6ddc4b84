package filemeta

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
)

func TestMetadataOfFewerRows(t *testing.T) {
	p := pairs{
		keyPandas:       `{"index_columns":[{"kind":"range","name":null,"start":0,"stop":77,"step":1}],"columns":[]}`,
		keyGeo:          `{"columns":{"place":{"bbox":[1,2,77,4],"encoding":"WKB"}}}`,
		keySparkVersion: "2.4.8", "owner": "sales", "hoodie_max_record_key": "77",
	}
	copies := arrow.MetadataFrom(p)
	p[keyArrow] = encodeArrow(arrow.NewSchema([]arrow.Field{{Name: "place", Type: arrow.BinaryTypes.Binary}}, &copies))
	outside := pairsOf(WithFewerRows(p.list(nil)))
	inside := decodeArrow(outside[keyArrow]).schema.Metadata().ToMap()
	delete(outside, keyArrow)
	for _, got := range []map[string]string{outside, inside} {
		text := encodeJSON(got)
		kept := got[keySparkVersion] == "2.4.8" && got["owner"] == "sales" && strings.Contains(got[keyGeo], "WKB")
		if !kept || len(got) != 4 || strings.Contains(text, "77") {
			t.Errorf("got %s, want all but the range, the box and the key of Hudi", text)
		}
	}
}
