using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Testing.Kubernetes;

// Starts and stops the control plane.
public sealed partial class RealKubernetesFixture
{
    private const int MaxStartAttempts = 3;
    private const string AuditPolicy = """
        apiVersion: audit.k8s.io/v1
        kind: Policy
        omitStages: [RequestReceived]
        rules:
          - {level: None, users: ["system:apiserver", "controller-manager"]}
          - {level: Metadata}
        """;

    private static readonly Poller StartPoller = new(TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(100));
    private readonly List<Process> _servers = [];
    private readonly string _controllerToken = Guid.NewGuid().ToString("N");
    private readonly Lazy<Task> _controllerManager;
    private readonly HttpClient _http;

    private RealKubernetesFixture()
    {
        WriteKeys();
        WriteFile("audit.yaml", AuditPolicy);
        WriteFile("tokens.csv", $"{AdminToken},admin,1,system:masters\n{_controllerToken},controller-manager,2,system:masters\n");
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(CaPem);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } });
        _controllerManager = new(RunControllerManagerAsync);
    }

    /// <summary>Starts the controller manager, unless it is running. It then runs for all remaining tests of the process.</summary>
    public Task StartControllerManagerAsync() => _controllerManager.Value;

    private static async Task<RealKubernetesFixture> StartAsync()
    {
        if (KubernetesPrograms.SkipReason is { } reason) throw new InvalidOperationException(reason + " Mark the test with [RealKubernetesFact].");
        var cluster = new RealKubernetesFixture();
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            cluster.StopServers();
            Directory.Delete(cluster.Folder, recursive: true);
        };
        // Another process can take a free port first.
        for (var attempt = 1; !await cluster.TryStartServersAsync(attempt); attempt++)
        {
            cluster.StopServers();
            if (attempt == MaxStartAttempts)
                throw new InvalidOperationException($"Kubernetes did not start:\n{cluster.ReadLogTail("etcd")}\n{cluster.ReadLogTail("kube-apiserver")}");
        }

        return cluster;
    }

    private async Task<bool> TryStartServersAsync(int attempt)
    {
        var (clients, peers) = ($"http://127.0.0.1:{NginxServer.FindFreePort()}", $"http://127.0.0.1:{NginxServer.FindFreePort()}");
        Address = new Uri($"https://127.0.0.1:{NginxServer.FindFreePort()}");
        WriteFile("admin.conf", CreateKubeconfig(AdminToken));
        _servers.Add(KubernetesPrograms.StartServer("etcd", Folder, [
            $"--data-dir=etcd-{attempt}", $"--listen-client-urls={clients}", $"--advertise-client-urls={clients}", $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}", $"--initial-cluster=default={peers}", "--unsafe-no-fsync",
            "--heartbeat-interval=10", "--election-timeout=100",
        ]));
        // The API server accepts a loopback address to advertise only if the endpoint reconciler is off.
        _servers.Add(KubernetesPrograms.StartServer("kube-apiserver", Folder, [
            $"--etcd-servers={clients}", "--bind-address=127.0.0.1", $"--secure-port={Address.Port}", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24", "--tls-cert-file=api.crt", "--tls-private-key-file=api.key",
            "--client-ca-file=ca.crt", "--token-auth-file=tokens.csv", $"--service-account-issuer={Address}", "--service-account-key-file=accounts.key",
            "--service-account-signing-key-file=accounts.key", "--authorization-mode=Node,RBAC", "--allow-privileged",
            "--audit-policy-file=audit.yaml", "--audit-log-path=audit.log",
        ]));
        await StartPoller.UntilAsync(async () => _servers.Exists(server => server.HasExited) || await IsReadyAsync());
        return !_servers.Exists(server => server.HasExited);
    }

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            return (await SendAsync(HttpMethod.Get, "/readyz")).Status == 200
                && (await SendAsync(HttpMethod.Get, "/api/v1/namespaces/default")).Status == 200;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task RunControllerManagerAsync()
    {
        WriteFile("controller.conf", CreateKubeconfig(_controllerToken));
        _servers.Add(KubernetesPrograms.StartServer("kube-controller-manager", Folder, [
            "--kubeconfig=controller.conf", "--secure-port=0", "--leader-elect=false", "--service-account-private-key-file=accounts.key",
            "--root-ca-file=ca.crt",
        ]));
        await StartPoller.UntilAsync(async () => (await SendAsync(HttpMethod.Get, "/api/v1/namespaces/default/serviceaccounts/default")).Status == 200);
    }

    private void StopServers()
    {
        // The launch script kills a server when its standard input closes.
        _servers.ForEach(server => server.StandardInput.Close());
        foreach (var server in _servers)
        {
            server.WaitForExit();
            server.Dispose();
        }

        _servers.Clear();
    }

    private string ReadLogTail(string program) => string.Join('\n', File.ReadLines(Path.Combine(Folder, program + ".log")).TakeLast(10));

    private void WriteFile(string name, string text) => File.WriteAllText(Path.Combine(Folder, name), text);

    private void WriteKeys()
    {
        var (notBefore, notAfter) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest("CN=test-kube-ca", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var ca = caRequest.CreateSelfSigned(notBefore, notAfter);
        WriteFile("ca.crt", ca.ExportCertificatePem());
        foreach (var (name, subject, serial) in new[] { ("api", "CN=kube-apiserver", (byte)1), ("admin", "CN=admin, O=system:masters", (byte)2) })
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(IPAddress.Loopback);
            request.CertificateExtensions.Add(names.Build());
            using var certificate = request.Create(ca, notBefore, notAfter, [serial]);
            WriteFile(name + ".crt", certificate.ExportCertificatePem());
            WriteFile(name + ".key", key.ExportPkcs8PrivateKeyPem());
        }

        using var accountsKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        WriteFile("accounts.key", accountsKey.ExportECPrivateKeyPem());
    }
}
