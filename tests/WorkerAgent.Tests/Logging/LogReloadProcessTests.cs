using System.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Telemetry.Tests.Logging;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Tests.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Logging;

/// <summary>Tests how a real worker process loads its logging settings and reloads them on a signal.</summary>
[Trait("Tier", "Slow")]
public sealed class LogReloadProcessTests : IDisposable
{
    private readonly TempLogFolder _folder = new();
    private Process? _worker;

    public void Dispose()
    {
        _worker?.Kill();
        _worker?.WaitForExit();
        _worker?.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [NightlyData("env")]
    [InlineData("nohup")]
    public async Task Sighup_SettingsChanged_ReloadsOnlyValidSettings(string launcher)
    {
        using var authority = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(_folder.Root, "installation")), TimeProvider.System);
        authority.EnrollWorker(Path.Combine(_folder.Root, "keys"), "worker-1", WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow);
        await using var server = await WorkerPortStandIn.StartAsync(new OrchestratorStandIn(), authority, useBatchProtocol: true);
        await using var seq = await LogServerStandIn.StartAsync();
        _folder.WriteSettings("");
        var worker = StartWorker(launcher, server.Address.ToString());
        await _folder.WaitForTextAsync($"\"pid\":{worker.Id}", "worker.log");

        _folder.WriteSettings($$"""
            "MinimumLevel": {"Default": "Fatal", "Override": {"Worker": "Information"} },
            "WriteTo": [{"Name": "Seq", "Args": {"serverUrl": "{{seq.Url}}"} }]
            """);
        await SendSignalAsync(worker, "HUP");
        await _folder.WaitForTextAsync("Reloaded the logging settings", "worker.log");
        _folder.WriteSettings(""" "WriteTo": ["Sqe"] """);
        await SendSignalAsync(worker, "HUP");
        await _folder.WaitForTextAsync("Could not reload the logging settings", "worker.log");
        await SendSignalAsync(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);

        worker.ExitCode.ShouldBe(0);
        var records = _folder.ReadRecords("worker.log").SkipWhile(record => (int)record["event_id"]! != 9400).ToList();
        records[^1]["category"]!.ToString().ShouldBe("Worker");
        seq.BodyText.ShouldContain("Sqe");
        seq.BodyText.ShouldContain(records[^1]["message"]!.ToString());
    }

    [Fact]
    public async Task Start_UnknownSinkInVariable_ExitsWithError()
    {
        _folder.WriteSettings("");
        var worker = StartWorker("env", "https://127.0.0.1:1", "CAVRA_SERILOG__WRITETO__0__NAME=Sqe");
        var error = await worker.StandardError.ReadToEndAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        (worker.ExitCode, error).ShouldBe((2, "worker: Serilog:WriteTo:0:Name must be File, Seq or OpenTelemetry, not 'Sqe'.\n"));
    }

    [Fact]
    public void Load_SettingsFile_IsHiddenFromSteps()
    {
        _folder.WriteSettings("");
        WorkerProcessSettings.Load(["--name", "worker-1", "--api", "https://127.0.0.1:1", "--config", "settings.json"], _folder.Root)
            .Options.PrivatePaths.ShouldContain(_folder.SettingsFile);
    }

    private static async Task SendSignalAsync(Process process, string signal)
    {
        using var kill = Process.Start("/bin/sh", ["-c", $"kill -{signal} {process.Id}"]);
        await kill.WaitForExitAsync();
    }

    private Process StartWorker(string launcher, string api, params string[] variables) => _worker = Process.Start(new ProcessStartInfo(
        launcher,
        [
            .. variables, "dotnet", Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll"), "--name", "worker-1", "--api", api,
            "--cert", "keys/worker.crt", "--key", "keys/worker.key", "--ca", "keys/ca.crt", "--data", "data", "--log", "worker.log",
            "--config", _folder.SettingsFile,
        ])
    {
        RedirectStandardError = true,
        RedirectStandardOutput = true,
        WorkingDirectory = _folder.Root,
        UseShellExecute = false,
    })!;
}
