package gcsstore

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

func TestAnObjectAndItsPartsGetTheirKey(t *testing.T) {
	const key, size = "projects/p/locations/l/keyRings/r/cryptoKeys/k", 5<<20 + 1
	var mu sync.Mutex
	var asked []string
	serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		object := fmt.Sprintf(`{"name":"t/a","size":"%d","generation":"1","metadata":{%q:"token"},"kmsKeyName":%q}`,
			size, tokenName, key+"/cryptoKeyVersions/3")
		parameter := "kmsKeyName"
		if strings.Contains(r.URL.Path, "/rewriteTo/") {
			object, parameter = `{"done":true,"resource":`+object+`}`, "destinationKmsKeyName"
		}
		if r.Method == http.MethodPost {
			mu.Lock()
			asked = append(asked, cmp.Or(r.URL.Query().Get(parameter), "none"))
			mu.Unlock()
		}
		_, _ = io.WriteString(w, object)
	})
	_, b := open(t)
	rule := model.Encryption{Dir: "gs://lake/t", Method: model.ByGoogleKMS, Key: key}
	up, err := b.Stage(t.Context(), "t/a", storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(32 << 20),
		Token: "token", Protection: func(context.Context) (model.Encryption, storage.Tags, error) {
			return rule, "", nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := up.Write(make([]byte, size)); err != nil {
		t.Fatal(err)
	}
	sealed, err := up.Seal()
	if err != nil {
		t.Fatal(err)
	}
	var sent storage.Staged // to the process that completes the upload, and has no rule
	if text, err := json.Marshal(sealed); err != nil || json.Unmarshal(text, &sent) != nil {
		t.Fatal(string(text), err)
	}
	if info, err := b.Complete(t.Context(), sent); err != nil || info.KMSKey != key {
		t.Errorf("the object has the key %q, %v; want %s", info.KMSKey, err, key)
	}
	t.Setenv(storage.GoogleKeyEnv, "stated")
	if _, err := b.PutAbsent(t.Context(), "t/b", nil, nil); err != nil {
		t.Fatal(err)
	}
	// There are two parts, their composition, and the rewrite.
	if got, want := strings.Join(asked, " "), strings.Repeat(key+" ", 4)+"stated"; got != want {
		t.Errorf("the requests have the keys %s, want %s", got, want)
	}
}
