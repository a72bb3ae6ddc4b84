package storage

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestAnOutageIsDescribedByItsFirstCause(t *testing.T) {
	const file = "s3://lake/out/part-00001-f129339a-91d8-4854-81ce-df05bebb6641.c000.snappy.parquet"
	dial := &net.OpError{Op: "dial", Net: "tcp", Err: errors.New("connection refused")}
	refused := func(where string, neverAnswered bool) error {
		return model.Failf(model.ReasonIO, "%w", &Error{Op: OpPut, Where: where, Err: dial, Tries: 8,
			Advice: "check the endpoint", neverAnswered: neverAnswered})
	}
	catalog := model.Failf(model.ReasonUser, "catalog c: %w", model.UnreachedOutage.Mark(syscall.EIO))
	for want, err := range map[string]error{
		"s3://lake: put: dial tcp: connection refused":                       errors.Join(refused(file, false), refused("s3://lake/x", false)),
		"s3://lake/x: put: dial tcp: connection refused; check the endpoint": refused("s3://lake/x", true),
		file + ": put: 500: unavailable":                                     &Error{Op: OpPut, Where: file, Status: 500, Tries: 8},
		catalog.Message:                                                      model.Failf(model.ReasonUnknownOutcome, "not known: %w", fmt.Errorf("commit: %w", catalog)),
		"first":                                                              errors.Join(model.UnreachedOutage.Mark(errors.New("first")), errors.New("second")),
	} {
		if got := DescribeOutage(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
