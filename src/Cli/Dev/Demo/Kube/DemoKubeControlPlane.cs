using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>Runs etcd, the API server and the controller manager of the demo cluster, and simulates its nodes.</summary>
internal sealed class DemoKubeControlPlane(CliContext context, DemoKubeFiles files) : IDisposable
{
    internal const string Namespace = "shop";

    // If this process dies, the background `read` reaches the end of standard input and kills the server.
    private const string LaunchScript = """exec 3<&0; { read -r _ <&3; kill -9 $$; } & exec "$@" >"$0.log" 2>&1 </dev/null""";

    private const string SampleDeployment = """
        {"metadata": {"name": "web", "labels": {"app": "web"}},
         "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}},
           "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "registry.example/web:1.4"}]}}}}
        """;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private readonly List<Process> _servers = [];

    /// <summary>Runs the cluster until the token is canceled or a server exits.</summary>
    internal static async Task RunAsync(CliContext context, DemoKubeFiles files, CancellationToken cancellationToken)
    {
        using var controlPlane = new DemoKubeControlPlane(context, files);
        await controlPlane.RunAsync(cancellationToken);
    }

    public void Dispose()
    {
        foreach (var server in _servers)
        {
            server.Kill(entireProcessTree: true);
            server.WaitForExit();
            server.Dispose();
        }
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var port = FindFreePort();
        files.Create(port);
        // etcd has no authentication, so it listens only on Unix sockets in the private folder.
        StartServer("etcd", "--data-dir=etcd", "--listen-client-urls=unix://clients:0", "--advertise-client-urls=unix://clients:0",
            "--listen-peer-urls=unix://peers:0", "--initial-advertise-peer-urls=unix://peers:0", "--initial-cluster=default=unix://peers:0");
        // The API server accepts a loopback address to advertise only if the endpoint reconciler is off.
        StartServer("kube-apiserver", "--etcd-servers=unix://clients:0", "--bind-address=127.0.0.1", $"--secure-port={port}",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
            "--tls-cert-file=api.crt", "--tls-private-key-file=api.key", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file=accounts.key",
            "--service-account-signing-key-file=accounts.key", "--disable-admission-plugins=TaintNodesByCondition");
        using var api = new DemoKubeClient(files);
        await RepeatUntilAsync(() => api.SendAsync(HttpMethod.Get, "/readyz", null, cancellationToken), cancellationToken);
        // The simulated nodes send no heartbeats.
        StartServer("kube-controller-manager", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false", "--root-ca-file=api.crt",
            "--service-account-private-key-file=accounts.key", "--controllers=*,-node-lifecycle-controller");
        var nodes = new SimulatedNodes(api);
        await nodes.RegisterAsync(cancellationToken);
        await api.SendAsync(HttpMethod.Post, "/api/v1/namespaces", $$$"""{"metadata": {"name": "{{{Namespace}}}"}}""", cancellationToken);
        await api.SendAsync(HttpMethod.Post, $"/apis/apps/v1/namespaces/{Namespace}/deployments", SampleDeployment, cancellationToken);
        await RepeatUntilAsync(async () => await nodes.UpdatePodsAsync(cancellationToken) >= 2, cancellationToken);
        await File.WriteAllTextAsync(files.ReadyFile, "", cancellationToken);
        while (true)
        {
            await WaitAsync(cancellationToken);
            await nodes.UpdatePodsAsync(cancellationToken);
        }
    }

    private async Task RepeatUntilAsync(Func<Task<bool>> attempt, CancellationToken cancellationToken)
    {
        while (!await attempt())
            await WaitAsync(cancellationToken);
    }

    private Task WaitAsync(CancellationToken cancellationToken) => _servers.Find(server => server.HasExited) is { } exited
        ? throw new CliFailureException($"{exited.StartInfo.ArgumentList[2]} exited with code {exited.ExitCode}. See its log in {files.Folder}.")
        : context.Delay(PollInterval, cancellationToken);

    private void StartServer(string name, params string[] arguments) => _servers.Add(Process.Start(
        new ProcessStartInfo("sh", ["-c", LaunchScript, name, DemoKubePrograms.FindServer(context, name) ?? name, .. arguments])
        {
            WorkingDirectory = files.Folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
        })!);
}
