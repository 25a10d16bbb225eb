using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Tests.Kubernetes;

namespace Cavra.Actors.SystemTests.Privacy;

// A real control plane as the prod cluster "shop", whose one pod runs its commands on this machine.
public sealed partial class PlantedSecretFixture
{
    internal static readonly string SearchPath = $"{KubernetesPrograms.Folder}:{Environment.GetEnvironmentVariable("PATH")}".TrimStart(':');

    // The Secret has all values as Helm has computed them, so it shows any change of a type or of the precedence.
    private const string ChartSetup = """
        mkdir -p chart/templates mounted
        echo '{apiVersion: v2, name: app, version: 1.0.0}' >chart/Chart.yaml
        cat >chart/templates/all.yaml <<'END'
        {{- $values := .Values }}
        apiVersion: v1
        kind: Secret
        metadata: {name: "{{ .Release.Name }}"}
        data:
          values: {{ printf "%s %s" (toJson (omit $values "image")) (typeOf $values.pin) | b64enc }}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: "{{ .Release.Name }}"}
        data: {tag: "{{ $values.image.tag }}"}
        END
        printf 'image: {tag: narwhal-2024}\nmotto: walrus-file\n' >values.yaml
        printf walrus-mounted >mounted/licence
        kubectl create secret generic files --from-file=mounted/licence
        kubectl create secret generic mail --from-literal=RELAY=walrus-relay --from-literal=MAIL_HOST=narwhal.example.org
        """;

    private ClusterPeerStandIn? _kubelet;
    private string? _namespace;

    internal RealKubernetesFixture Cluster { get; private set; } = null!;

    /// <summary>Returns the namespace.</summary>
    internal async Task<string> AddClusterOnceAsync()
    {
        if (_namespace is not null)
            return _namespace;
        Cluster = await RealKubernetesFixture.GetSharedAsync();
        var name = _namespace = await Cluster.CreateNamespaceAsync();
        await RunBashAsync(ChartSetup);
        _kubelet = await ClusterPeerStandIn.StartAsync();
        _kubelet.RunCommand = command =>
            SetupProgramRunner.RunAsync(Installation.Data.Root, "env", ["-i", "RELAY=walrus-relay", "MAIL_HOST=narwhal.example.org", .. command]);
        await Cluster.CreateAsync("/api/v1/nodes", $$"""
            {"metadata":{"name":"{{name}}"},"status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],
             "daemonEndpoints":{"kubeletEndpoint":{"Port":{{_kubelet.Address.Port}} } } } }
            """);
        await Cluster.CreateAsync($"/api/v1/namespaces/{name}/pods", $$"""
            {"metadata":{"name":"api"},"spec":{"nodeName":"{{name}}","volumes":[{"name":"files","secret":{"secretName":"files"} }],
             "containers":[{"name":"app","image":"api:1","envFrom":[{"secretRef":{"name":"mail"} }],
              "volumeMounts":[{"name":"files","mountPath":"{{Installation.Data.Root}}/mounted"}]}]} }
            """);
        await RunCliAsync("kube", "add", "shop", "--kubeconfig", Cluster.AdminKubeconfigFile, "--environment", "prod", "--allow-helm-secrets");
        return name;
    }

    /// <summary>Runs the lines with plain kubectl and Helm, in the namespace and in the CLI's directory.</summary>
    internal Task<string> RunBashAsync(string lines) => SetupProgramRunner.RunAsync(
        Installation.Data.Root, "env", $"PATH={SearchPath}", $"KUBECONFIG={Cluster.AdminKubeconfigFile}", $"HOME={Cluster.Folder}",
        $"HELM_NAMESPACE={_namespace}", "bash", "-ec", $"kubectl() {{ command kubectl -n {_namespace} \"$@\"; }}\n{lines}");
}
