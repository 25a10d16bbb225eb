using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests how a real worker process keeps its identity: by renewing its certificate, and across a change of key.</summary>
[Trait("Tier", "Slow"), Collection(ApiCollection.Name)]
public sealed class WorkerProcessIdentityTests(ApiFixture fixture) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-identity-").FullName;
    private readonly TestTenant _tenant = fixture.CreateTenant();
    private Process? _worker;

    private string WorkerId => "process-" + _tenant.Name;

    [Fact]
    public async Task Worker_CertificatePastHalfOfItsLifetime_RenewsAndUsesItWithoutRestart()
    {
        // The CA is new and certificates start ten minutes early, so four minutes are less than half of the lifetime.
        fixture.Host.Authority.EnrollWorker(_folder, WorkerId, _tenant.Name, DateTimeOffset.UtcNow.AddDays(-365).AddMinutes(4));

        StartWorker("certificate");

        await WaitForLogAsync("certificate was renewed");
        File.Exists(Path.Combine(_folder, "data", "renewed.crt")).ShouldBeTrue();
    }

    [Fact]
    public async Task Worker_KilledAndRestartedWithNewKeyAndSameData_Connects()
    {
        for (var pod = 0; pod < 2; pod++)
        {
            fixture.Host.Authority.EnrollWorker(_folder, WorkerId, _tenant.Name, DateTimeOffset.UtcNow);
            StartWorker("data");
            await WaitForLogAsync("connected to");
            await KillWorkerAsync();
            File.Delete(Path.Combine(_folder, "worker.log"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillWorkerAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private void StartWorker(string identity) => _worker = Process.Start(new ProcessStartInfo("dotnet",
    [
        Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll"), "--name", WorkerId, "--api", fixture.Host.WorkerAddress.AbsoluteUri,
        "--cert", "worker.crt", "--key", "worker.key", "--ca", "ca.crt", "--data", "data", "--log", "worker.log", "--bench-noop-executor",
    ])
    {
        WorkingDirectory = _folder,
        UseShellExecute = false,
        RedirectStandardError = true,
        Environment = { ["CAVRA_WORKER__IDENTITY"] = identity, ["CAVRA_LOG_STDOUT"] = "off" },
    });

    private async Task KillWorkerAsync()
    {
        if (_worker is null) return;
        _worker.Kill();
        await _worker.WaitForExitAsync();
        _worker.Dispose();
        _worker = null;
    }

    private async Task WaitForLogAsync(string text)
    {
        var path = Path.Combine(_folder, "worker.log");
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(100)).ReadUntilAsync(async () =>
        {
            if (_worker!.HasExited) Assert.Fail(await _worker.StandardError.ReadToEndAsync());
            return File.Exists(path) ? await File.ReadAllTextAsync(path) : "";
        }, log => log.Contains(text, StringComparison.Ordinal), $"the worker to log '{text}'");
    }
}
