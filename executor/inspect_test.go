package executor

import (
	"context"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

func TestAnInspectionEndsWithItsJobOrItsSession(t *testing.T) {
	r, stopped := open(t, t.TempDir()), make(chan string, 2)
	r.ex.c.Inspect = func(ctx context.Context, in model.Inspection) (model.Findings, error) {
		if in.Kind == "panics" {
			panic("a mistake")
		}
		<-ctx.Done()
		stopped <- in.Kind
		return model.Findings{}, ctx.Err()
	}
	r.run()
	s, _ := r.register(1)
	s.down <- message.Inspect{ID: 1, Job: "a", Inspection: model.Inspection{Kind: "of a"}}
	s.down <- message.Inspect{ID: 2, Job: "b", Inspection: model.Inspection{Kind: "of b"}}
	s.down <- message.ForgetJob{Job: "b"}
	if kind := <-stopped; kind != "of b" {
		t.Errorf("the end of job b has stopped the inspection %s", kind)
	}
	s.down <- message.Refused{Why: "lost"}
	<-stopped

	s, _ = r.register(2) // another leader uses the same IDs
	s.down <- message.Inspect{ID: 1, Job: "a", Inspection: model.Inspection{Kind: "panics"}}
	got := r.report(s)
	if m, ok := got.(message.Inspected); !ok || m.ID != 1 || !strings.Contains(m.Error, "a mistake") {
		t.Errorf("got %+v, want only the answer of this session, with the panic as its error", got)
	}
}
