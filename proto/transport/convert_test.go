package transport

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model/message"
	sessionv1 "github.com/sluice-engine/sluice/proto/gen/sluice/session/v1"
	"github.com/sluice-engine/sluice/proto/wire/wiretest"
)

// checkUp converts random messages of one type from executors, and back. The Session field is not sent.
func checkUp[V message.ToCoordinator](t *testing.T) {
	t.Run(reflect.TypeFor[V]().Name(), func(t *testing.T) {
		gen := wiretest.Gen[V]()
		rapid.Check(t, func(t *rapid.T) {
			in := gen.Draw(t, "message")
			p, err := upToProto(in)
			if err != nil {
				t.Fatal(err)
			}
			encoded, err := proto.Marshal(p)
			if err != nil {
				t.Fatal(err)
			}
			var m sessionv1.OpenRequest
			if err := proto.Unmarshal(encoded, &m); err != nil {
				t.Fatal(err)
			}
			out, err := upFromProto(&m)
			if err != nil {
				t.Fatal(err)
			}
			if f := reflect.ValueOf(&in).Elem().FieldByName("Session"); f.IsValid() {
				f.SetZero()
			}
			want := wiretest.Normal[message.ToCoordinator](in)
			if got := wiretest.Normal(out); !reflect.DeepEqual(want, got) {
				t.Fatalf("sent\n%+v\ngot\n%+v", want, got)
			}
		})
	})
}

func TestUpMessagesLoseNothing(t *testing.T) {
	checkUp[message.Register](t)
	checkUp[message.Heartbeat](t)
	checkUp[message.MapFinished](t)
	checkUp[message.WriteFinished](t)
	checkUp[message.AttemptFailed](t)
	checkUp[message.Leaving](t)
	checkUp[message.OutputCopied](t)
	checkUp[message.CopyFailed](t)
	checkUp[message.Inspected](t)
}

func checkDown[V message.ToExecutor](t *testing.T) {
	t.Run(reflect.TypeFor[V]().Name(), func(t *testing.T) {
		gen := wiretest.Gen[V]()
		rapid.Check(t, func(t *rapid.T) {
			in := gen.Draw(t, "message")
			p, err := downToProto(in)
			if err != nil {
				t.Fatal(err)
			}
			encoded, err := proto.Marshal(p)
			if err != nil {
				t.Fatal(err)
			}
			var m sessionv1.OpenResponse
			if err := proto.Unmarshal(encoded, &m); err != nil {
				t.Fatal(err)
			}
			out, err := downFromProto(&m)
			if err != nil {
				t.Fatal(err)
			}
			want := wiretest.Normal[message.ToExecutor](in)
			if got := wiretest.Normal(out); !reflect.DeepEqual(want, got) {
				t.Fatalf("sent\n%+v\ngot\n%+v", want, got)
			}
		})
	})
}

func TestDownMessagesLoseNothing(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	checkDown[message.Sources](t)
	checkDown[message.CopyOutput](t)
	checkDown[message.Ping](t)
	checkDown[message.MayLeave](t)
	checkDown[message.Inspect](t)
	checkDown[message.Registered](t)
	checkDown[message.Assign](t)
	checkDown[message.Revoke](t)
	checkDown[message.ForgetJob](t)
	checkDown[message.Refused](t)
}

func TestUnknownMessagesAreErrors(t *testing.T) {
	if _, err := upFromProto(&sessionv1.OpenRequest{}); err == nil {
		t.Error("an empty message from an executor was accepted")
	}
	if _, err := downFromProto(&sessionv1.OpenResponse{}); err == nil {
		t.Error("an empty message from a coordinator was accepted")
	}
	if _, err := upToProto(struct{ message.ToCoordinator }{}); err == nil {
		t.Error("a message of an unknown type was converted")
	}
}
