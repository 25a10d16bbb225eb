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
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);
    private static readonly object Registration = new
    {
        capabilities = new[] { "shell" },
        network_segment = "soak",
        environments = new[] { "prod" },
        max_concurrency = 1,
    };
    private readonly List<HttpClient> _workers = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _beating = Task.CompletedTask;
    private long _beats;
    private long _errors;

    /// <summary>The number of successful heartbeats.</summary>
    internal long Beats => Interlocked.Read(ref _beats);

    /// <summary>The number of failed heartbeats.</summary>
    internal long Errors => Interlocked.Read(ref _errors);

    /// <summary>Registers the workers and starts their heartbeats.</summary>
    internal static async Task<HeartbeatFleet> Start(RunningInstallation installation, int count, CancellationToken cancellationToken)
    {
        var fleet = new HeartbeatFleet();
        using var authority = WorkerCertificateAuthority.LoadLegacyCa(installation.Data) ?? throw new InvalidOperationException("the installation has no worker CA");
        for (var n = 0; n < count; n++)
            fleet._workers.Add(Client(installation, authority, $"soak-{n:0000}"));
        await Parallel.ForEachAsync(
            fleet._workers,
            new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken },
            async (worker, token) =>
            {
                using var answer = await worker.PostAsJsonAsync("/api/v1/agent/register", Registration, token);
                answer.EnsureSuccessStatusCode();
            }
        );
        fleet._beating = Task.WhenAll(fleet._workers.Select((w, n) => fleet.Beat(w, Interval * n / count)));
        return fleet;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _beating;
        foreach (var worker in _workers) worker.Dispose();
        _stop.Dispose();
    }

    private async Task Beat(HttpClient worker, TimeSpan first)
    {
        try
        {
            await Task.Delay(first, _stop.Token);
            using var tick = new PeriodicTimer(Interval);
            do
            {
                try
                {
                    using var answer = await worker.PostAsJsonAsync("/api/v1/agent/heartbeat", new { state = "idle", current_load = 0 }, _stop.Token);
                    Interlocked.Increment(ref answer.IsSuccessStatusCode ? ref _beats : ref _errors);
                }
                catch (HttpRequestException)
                {
                    Interlocked.Increment(ref _errors);
                }
            }
            while (await tick.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException)
        {
            // The soak test has ended.
        }
    }

    private static HttpClient Client(RunningInstallation installation, WorkerCertificateAuthority authority, string id)
    {
        var issued = authority.IssueWorkerCertificate(id, "demo", DateTimeOffset.UtcNow);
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
