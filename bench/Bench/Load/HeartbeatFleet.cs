using System.Net.Http.Json;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Load;

/// <summary>
/// Simulates many workers that register and send heartbeats, each with its own certificate and TLS connection. They serve only prod, where
/// the benchmark starts no sessions, so they never run steps.
/// </summary>
internal sealed class HeartbeatFleet : IAsyncDisposable
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(15);
    private static readonly object Registration = new
    {
        capabilities = new[] { "shell" },
        network_segment = "soak",
        environments = new[] { "prod" },
        max_concurrency = 1,
    };
    private readonly List<HttpClient> _workers = [];
    private readonly CancellationTokenSource _stopSource = new();
    private Task _heartbeatLoops = Task.CompletedTask;
    private long _heartbeatCount;
    private long _errorCount;

    /// <summary>The number of successful heartbeats.</summary>
    internal long HeartbeatCount => Interlocked.Read(ref _heartbeatCount);

    /// <summary>The number of failed heartbeats.</summary>
    internal long ErrorCount => Interlocked.Read(ref _errorCount);

    /// <summary>Registers the workers and starts their heartbeats.</summary>
    internal static async Task<HeartbeatFleet> StartAsync(RunningInstallation installation, int count, CancellationToken cancellationToken)
    {
        var fleet = new HeartbeatFleet();
        using var authority = WorkerCertificateAuthority.LoadLegacyCa(installation.Data) ?? throw new InvalidOperationException("the installation has no worker CA");
        for (var n = 0; n < count; n++)
            fleet._workers.Add(CreateWorkerClient(installation, authority, $"soak-{n:0000}"));
        await Parallel.ForEachAsync(
            fleet._workers,
            new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken },
            async (worker, token) =>
            {
                using var response = await worker.PostAsJsonAsync("/api/v1/agent/register", Registration, token);
                response.EnsureSuccessStatusCode();
            }
        );
        fleet._heartbeatLoops = Task.WhenAll(fleet._workers.Select((w, n) => fleet.SendHeartbeatsAsync(w, HeartbeatInterval * n / count)));
        return fleet;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _heartbeatLoops;
        foreach (var worker in _workers) worker.Dispose();
        _stopSource.Dispose();
    }

    private async Task SendHeartbeatsAsync(HttpClient worker, TimeSpan initialDelay)
    {
        try
        {
            await Task.Delay(initialDelay, _stopSource.Token);
            using var timer = new PeriodicTimer(HeartbeatInterval);
            do
            {
                try
                {
                    using var response = await worker.PostAsJsonAsync("/api/v1/agent/heartbeat", new { state = "idle", current_load = 0 }, _stopSource.Token);
                    Interlocked.Increment(ref response.IsSuccessStatusCode ? ref _heartbeatCount : ref _errorCount);
                }
                catch (HttpRequestException)
                {
                    Interlocked.Increment(ref _errorCount);
                }
            }
            while (await timer.WaitForNextTickAsync(_stopSource.Token));
        }
        catch (OperationCanceledException)
        {
            // The soak test has ended.
        }
    }

    private static HttpClient CreateWorkerClient(RunningInstallation installation, WorkerCertificateAuthority authority, string workerId)
    {
        var issued = authority.IssueWorkerCertificate(workerId, "demo", DateTimeOffset.UtcNow);
        using var pem = X509Certificate2.CreateFromPem(issued.CertificatePem, issued.KeyPem);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null)],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        options.CertificateChainPolicy.CustomTrustStore.Add(X509Certificate2.CreateFromPem(authority.CertificatePem));
#pragma warning disable CA2000 // The client owns its handler.
        return new HttpClient(new SocketsHttpHandler { SslOptions = options })
        {
            BaseAddress = new Uri(installation.Dev.Agent),
            Timeout = TimeSpan.FromSeconds(30),
        };
#pragma warning restore CA2000
    }
}
