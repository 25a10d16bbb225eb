using System.Diagnostics;
using System.Net.Http.Json;
using Cavra.Actors.Bench.Scenarios;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>The installation that all rows share, with the <c>team</c> preset. A target starts, in prod, when a row first needs it.</summary>
/// <param name="programs">The folder with packaged programs, or null for this build.</param>
internal sealed class FeatureLab(string? programs) : IAsyncDisposable
{
    private static readonly string WorkerId = DataDirectory.GetLocalWorkerId(1);
    private static readonly string[] WorkerArguments = ["--policy", "team"];
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-bench-").FullName;
    private readonly LabTargetStarter _targets = new();
    private RunningInstallation? _installation;
    private ImmediateApprover? _approver;

    internal RunningInstallation Installation => _installation!;

    internal ImmediateApprover Approver => _approver!;

    internal Process Worker => Installation.WorkerProcesses[WorkerId];

    /// <summary>The environment of every program.</summary>
    internal Dictionary<string, string> Variables { get; } = [];

    /// <summary>What the environment of setups, checks and plain tools has in addition.</summary>
    internal Dictionary<string, string> Keys { get; } = [];

    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_API__RATE_LIMIT"] = "1000000",
            ["CAVRA_API__BURST"] = "1000000",
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["PATH"] = $"{KubernetesPrograms.Folder ?? "/usr/bin"}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        var data = Directory.CreateTempSubdirectory("cavra-").FullName;
        _installation = await RunningInstallation.StartAsync(programs ?? RunningCluster.BinariesRoot, data, 1, startedWorkerCount: 0, settings);
        Installation.WorkerWrapper = CloudTools.Missing is null ? [CloudTools.Wrapper] : [];
        Installation.StartWorker(WorkerId, WorkerArguments);
        using var admin = Installation.CreateClient("admin");
        using var chosen = await admin.PostAsJsonAsync("/api/v1/policy/preset", new { preset = "team" }, cancellationToken);
        chosen.EnsureSuccessStatusCode();
        await BenchInstallation.WaitForWorkersAsync(Installation, 1);
        _approver = new(Installation);

        var builtCli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli");
        AddProgram("cavra", programs is null ? builtCli : PackagedPrograms.GetCliPath(programs));
        Variables["PATH"] = $"{_folder}/bin:/usr/bin:/bin";
        Variables["HOME"] = Directory.CreateDirectory(Path.Combine(_folder, "home")).FullName;
        Variables["LANG"] = "C.UTF-8";
        Variables["CAVRA_API"] = Installation.Dev.Api;
        Variables["CAVRA_TOKEN"] = Installation.Dev.Tokens["operator"];
        Keys["ADMIN_TOKEN"] = Installation.Dev.Tokens["admin"];
        Keys["COLLEAGUE_TOKEN"] = Installation.Dev.Tokens["operator2"];
    }

    /// <summary>Puts a program on the <c>PATH</c> of all scripts.</summary>
    internal void AddProgram(string name, string path) =>
        File.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "bin")).FullName, name), path);

    /// <summary>Replaces the previous workspace with an empty one, and makes sure that the target is ready.</summary>
    internal async Task<FeatureWorkspace> CreateWorkspaceAsync(LabTarget target, int size, CancellationToken cancellationToken)
    {
        var work = new DirectoryInfo(Path.Combine(_folder, "work"));
        if (work.Exists)
            work.Delete(recursive: true);
        work.Create();
        var workspace = new FeatureWorkspace(this, work.FullName, size);
        await _targets.EnsureStartedAsync(target, workspace, cancellationToken);
        return workspace;
    }

    /// <summary>Clears up after a failed row, which can leave a dead process, or a run that holds its target's lock.</summary>
    internal async Task RecoverAsync(CancellationToken cancellationToken)
    {
        if (_approver is null || Installation.ApiProcess.HasExited || Worker.HasExited)
            await RestartAsync(cancellationToken);

        using var admin = Installation.CreateClient("all_roles");
        var page = await admin.GetFromJsonAsync<JsonElement>("/api/v1/executions?view=brief&limit=10", cancellationToken);
        foreach (var run in page.GetProperty("items").EnumerateArray())
        {
            if (run.GetProperty("state").GetString() is "completed" or "failed" or "cancelled")
                continue;

            // The run may have ended meanwhile, so the answer does not matter.
            var path = $"/api/v1/executions/{run.GetProperty("session_id")}/cancel";
            using var response = await admin.PostAsJsonAsync(path, new { reason = "left by an earlier row" }, cancellationToken);
        }

        if (Approver.Failure.IsCompleted)
        {
            await Approver.DisposeAsync();
            _approver = new(Installation);
        }
    }

    internal async Task RestartAsync(CancellationToken cancellationToken)
    {
        if (_approver is not null)
            await _approver.DisposeAsync();
        _approver = null;
        foreach (var process in new[] { Worker, Installation.ApiProcess }.Where(process => !process.HasExited))
        {
            RunningInstallation.SendSignal(process, "TERM");
            await process.WaitForExitAsync(cancellationToken).WaitAsync(StopTimeout, cancellationToken);
        }

        await Installation.StartApiAsync();
        Installation.StartWorker(WorkerId, WorkerArguments);
        _approver = new(Installation);
        await BenchInstallation.WaitForWorkersAsync(Installation, 1);
    }

    public async ValueTask DisposeAsync()
    {
        if (_approver is not null)
            await _approver.DisposeAsync();
        if (_installation is not null)
            await _installation.DisposeAsync();
        await _targets.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
