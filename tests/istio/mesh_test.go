package istio

import (
	"fmt"
	"testing"

	"istio.io/istio/pilot/pkg/config/kube/crd"
	"istio.io/istio/pilot/pkg/model"
	"istio.io/istio/pilot/pkg/simulation"
	"istio.io/istio/pilot/test/xds"
	"istio.io/istio/pkg/kube"
	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// newSidecar validates the objects as Istio's webhook does, and lets istiod's code configure a proxy.
func newSidecar(t *testing.T, c testCase) *sidecar {
	var options xds.FakeOptions
	var services []*core.Service
	var pods []*core.Pod
	s := &sidecar{t: t, addresses: map[string]string{}, pods: map[string][]string{}}
	podAt := map[string]string{}
	for i, raw := range c.Objects {
		object, _, err := kube.IstioCodec.UniversalDeserializer().Decode(raw, nil, nil)
		if err != nil {
			t.Fatalf("%v: %s", err, raw)
		}
		address := fmt.Sprintf("192.0.2.%d", i+1)
		switch object := object.(type) {
		case *core.Service:
			object.Spec.ClusterIP = address
			s.addresses[object.Name+"."+object.Namespace+".svc.cluster.local"] = address
			services = append(services, object)
		case *core.Pod:
			object.Status.PodIP, object.Status.Phase = address, core.PodRunning
			podAt[address] = object.Name
			pods = append(pods, object)
			options.KubernetesObjects = append(options.KubernetesObjects, object)
		default:
			configs, _, err := crd.ParseInputs(string(raw))
			if err != nil || len(configs) != 1 {
				t.Fatalf("%v: %s", err, raw)
			}
			configs[0].Domain = "cluster.local"
			options.Configs = append(options.Configs, configs[0])
		}
	}
	for _, service := range services {
		options.KubernetesObjects = append(options.KubernetesObjects, service, endpoints(service, pods))
	}

	server := xds.NewFakeDiscoveryServer(t, options)
	proxy := server.SetupProxy(&model.Proxy{ConfigNamespace: c.Namespace})
	s.Simulation = simulation.NewSimulation(t, server, proxy)
	for _, cluster := range server.Endpoints(proxy) {
		for _, locality := range cluster.Endpoints {
			for _, endpoint := range locality.LbEndpoints {
				address := endpoint.GetEndpoint().GetAddress().GetSocketAddress().GetAddress()
				s.pods[cluster.ClusterName] = append(s.pods[cluster.ClusterName], podAt[address])
			}
		}
	}
	return s
}

// endpoints stands in for Kubernetes' controller. Every Pod is ready.
func endpoints(service *core.Service, pods []*core.Pod) *discovery.EndpointSlice {
	slice := &discovery.EndpointSlice{AddressType: discovery.AddressTypeIPv4}
	slice.Name, slice.Namespace = service.Name, service.Namespace
	slice.Labels = map[string]string{discovery.LabelServiceName: service.Name}
	for _, port := range service.Spec.Ports {
		slice.Ports = append(slice.Ports, discovery.EndpointPort{Name: &port.Name, Port: &port.TargetPort.IntVal})
	}
	selector := labels.SelectorFromSet(service.Spec.Selector)
	for _, pod := range pods {
		if pod.Namespace == service.Namespace && selector.Matches(labels.Set(pod.Labels)) {
			slice.Endpoints = append(slice.Endpoints, discovery.Endpoint{
				Addresses: []string{pod.Status.PodIP},
				TargetRef: &core.ObjectReference{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name},
			})
		}
	}
	return slice
}
