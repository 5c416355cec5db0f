// Package istio checks the objects that Sluice writes, and what the tests' evaluator makes of them,
// with Istio's own code. It is a test because Istio's simulation needs a *testing.T.
package istio

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"istio.io/istio/pkg/log"
)

type testCase struct {
	Name      string
	Namespace string
	Objects   []json.RawMessage
	Calls     []call
}

// A call is a request through a sidecar, with the evaluator's answer.
type call struct {
	Protocol, Host, Method, Path string
	Port                         int
	Headers, Query               map[string]string
	Flows                        []flow
}

// A flow is the part of the requests that goes to one of Envoy's clusters.
type flow struct {
	Cluster string
	Percent float64
	Path    string
	Pods    []string
	// The generated traffic policies differ in this limit.
	MaxConnections uint32
}

func TestIstioAgrees(t *testing.T) {
	for _, scope := range log.Scopes() {
		scope.SetOutputLevel(log.ErrorLevel)
	}
	data, err := os.ReadFile(os.Getenv("SLUICE_ISTIO_CASES"))
	if err != nil {
		t.Fatalf("SLUICE_ISTIO_CASES: %v", err)
	}
	var cases []testCase
	if err := json.Unmarshal(data, &cases); err != nil {
		t.Fatal(err)
	}
	anyOrder := cmpopts.SortSlices(func(a, b string) bool { return a < b })
	options := cmp.Options{anyOrder, cmpopts.EquateEmpty(), cmpopts.EquateApprox(0, 1e-6)}
	agreed := 0
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			proxy := newSidecar(t, c)
			for _, call := range c.Calls {
				if diff := cmp.Diff(call.Flows, proxy.send(call), options); diff != "" {
					t.Fatalf("%+v\n-evaluator +Istio:\n%s\n%s", call, diff, c.Objects)
				}
				agreed++
			}
		})
	}
	t.Logf("Istio agrees on %d calls", agreed)
}
