package istio

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	route "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	tcp "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	matcher "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"istio.io/istio/pilot/pkg/simulation"
	"istio.io/istio/pilot/test/xdstest"
)

// A sidecar is the Envoy configuration that Istio generates for a client.
type sidecar struct {
	*simulation.Simulation
	t *testing.T
	// By host.
	addresses map[string]string
	// By cluster.
	pods map[string][]string
}

// send lets Istio's simulation pick the listener, filter chain and virtual host. It knows no headers,
// queries or weights, so those are read from the configuration here.
func (s *sidecar) send(c call) []flow {
	input := simulation.Call{Address: s.addresses[c.Host], Port: c.Port, Protocol: simulation.TCP}
	switch c.Protocol {
	case "http":
		input.Protocol, input.HostHeader, input.Path = simulation.HTTP, c.Host, c.Path
	case "tls":
		input.TLS, input.Sni = simulation.TLS, c.Host
	}
	// The result names its chain, and Istio leaves most of them without a name.
	for _, listener := range s.Listeners {
		for i, chain := range listener.FilterChains {
			chain.Name = strconv.Itoa(i)
		}
	}
	result := s.Run(input)
	if result.Error != nil && !errors.Is(result.Error, simulation.ErrNoRoute) {
		s.t.Fatalf("%+v: %v", c, result.Error)
	}
	if c.Protocol != "http" {
		listener := xdstest.ExtractListener(result.ListenerMatched, s.Listeners)
		proxy := xdstest.ExtractTCPProxy(s.t, xdstest.ExtractFilterChain(result.FilterChainMatched, listener))
		return flows(s, c.Path, proxy.GetCluster(), proxy.GetWeightedClusters().GetClusters(), tcpWeight)
	}
	for _, host := range xdstest.ExtractRouteConfigurations(s.Routes)[result.RouteConfigMatched].VirtualHosts {
		for _, r := range host.Routes {
			if host.Name == result.VirtualHostMatched && fits(r.Match, c) {
				action := r.GetRoute()
				weighted := action.GetWeightedClusters().GetClusters()
				return flows(s, rewritten(r, c.Path), action.GetCluster(), weighted, httpWeight)
			}
		}
	}
	return nil
}

func httpWeight(c *route.WeightedCluster_ClusterWeight) (string, uint32) {
	return c.Name, c.Weight.GetValue()
}

func tcpWeight(c *tcp.TcpProxy_WeightedCluster_ClusterWeight) (string, uint32) {
	return c.Name, c.Weight
}

// flows takes either a single cluster or weighted ones.
func flows[C any](s *sidecar, path, single string, weighted []C, read func(C) (string, uint32)) (all []flow) {
	total := 0.0
	add := func(cluster string, weight uint32) {
		total += float64(weight)
		all = append(all, flow{cluster, float64(weight), path, s.pods[cluster], s.maxConnections(cluster)})
	}
	if single != "" {
		add(single, 1)
	}
	for _, cluster := range weighted {
		add(read(cluster))
	}
	for i := range all {
		all[i].Percent *= 100 / total
	}
	return all
}

// maxConnections is 0 without a limit.
func (s *sidecar) maxConnections(cluster string) uint32 {
	for _, threshold := range xdstest.ExtractCluster(cluster, s.Clusters).GetCircuitBreakers().GetThresholds() {
		if limit := threshold.MaxConnections.GetValue(); limit != math.MaxUint32 {
			return limit
		}
	}
	return 0
}

func rewritten(r *route.Route, path string) string {
	replacement, prefix := r.GetRoute().GetPrefixRewrite(), r.Match.GetPrefix()
	switch {
	case replacement == "":
		return path
	case prefix == "":
		return replacement
	}
	return replacement + path[len(prefix):]
}

func fits(match *route.RouteMatch, c call) bool {
	for _, header := range match.Headers {
		value, found := c.Headers[strings.ToLower(header.Name)]
		if header.Name == ":method" {
			value, found = c.Method, true
		}
		found = found || header.TreatMissingHeaderAsEmpty
		if (found && fitsString(header.GetStringMatch(), value)) == header.InvertMatch {
			return false
		}
	}
	for _, parameter := range match.QueryParameters {
		if value, found := c.Query[parameter.Name]; !found || !fitsString(parameter.GetStringMatch(), value) {
			return false
		}
	}
	exact, prefix, path := match.GetPath(), match.GetPrefix(), c.Path
	if match.CaseSensitive != nil && !match.CaseSensitive.Value && match.GetSafeRegex() == nil {
		exact, prefix, path = strings.ToLower(exact), strings.ToLower(prefix), strings.ToLower(path)
	}
	return fitsOne(exact, prefix, match.GetSafeRegex(), path)
}

func fitsString(m *matcher.StringMatcher, value string) bool {
	return fitsOne(m.GetExact(), m.GetPrefix(), m.GetSafeRegex(), value)
}

// fitsOne goes by the condition that is set. Without any, every value fits.
func fitsOne(exact, prefix string, pattern *matcher.RegexMatcher, value string) bool {
	switch {
	case pattern != nil:
		return regexp.MustCompile("^(?:" + pattern.Regex + ")$").MatchString(value)
	case exact != "":
		return value == exact
	}
	return strings.HasPrefix(value, prefix)
}
