using System.Diagnostics;
using System.Net.Http.Json;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>evidence</c> scenario: exports and verifies an archive of 9,000 runs from <c>cavra demo history</c>. The baseline downloads the
/// bundles of a sample of those runs one at a time. <c>CAVRA_BENCH_RUNS</c> sets another number of runs.
/// </summary>
internal sealed class EvidenceExportScenario : IScenario
{
    private const int DefaultRuns = 9000;
    private const int SampleSize = 600;
    private const double MaxServerSeconds = 25;

    public string Name => "evidence";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var runs = Environment.GetEnvironmentVariable("CAVRA_BENCH_RUNS") is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : DefaultRuns;
        await using var installation = await BenchInstallation.StartAsync(noop: true, workers: 0);
        await GenerateHistoryAsync(installation, runs, cancellationToken);
        using var auditor = installation.CreateClient("auditor");
        await using var archive = File.Create(Path.Combine(installation.Data.Root, "archive.zip"));

        // The archive goes first, so its time includes the JIT compilation that the baseline then benefits from.
        var (start, clock) = (CpuTime.FromInstallation(installation), Stopwatch.StartNew());
        await using (var body = await auditor.GetStreamAsync(CreateUri("evidence/archive?since=2000-01-01T00:00:00Z"), cancellationToken))
            await body.CopyToAsync(archive, cancellationToken);
        var (batched, elapsed) = (CpuTime.FromInstallation(installation) - start, clock.Elapsed);
        var ids = await VerifyArchiveAsync(installation, auditor, archive, cancellationToken);
        // The last generated runs can be dated a little after the start of the export.
        if (ids.Length < runs * 0.99) throw new InvalidOperationException($"the archive has only {ids.Length} of {runs} runs");

        var sample = ids.Where((_, n) => n % Math.Max(1, ids.Length / SampleSize) == 0).ToArray();
        start = CpuTime.FromInstallation(installation);
        foreach (var id in sample) await auditor.GetByteArrayAsync(CreateUri($"executions/{id}/evidence"), cancellationToken);
        var single = CpuTime.FromInstallation(installation) - start;

        var (server, scale) = (batched.Api / 1e6, (double)ids.Length / sample.Length / 1e6);
        var limit = MaxServerSeconds * runs / DefaultRuns;
        context.AddMeasurement(Name, $"archive of {runs:#,0} runs: server CPU", server, "s", $"<= {limit:0.#}", server <= limit);
        context.AddMeasurement(Name, $"archive of {runs:#,0} runs: PostgreSQL CPU", batched.Postgres / 1e6, "s");
        context.AddMeasurement(Name, $"archive of {runs:#,0} runs: elapsed", elapsed.TotalSeconds, "s");
        context.AddMeasurement(Name, $"archive of {runs:#,0} runs: size", archive.Length / 1e6, "MB");
        context.AddMeasurement(Name, $"one at a time, scaled from {sample.Length} runs: server CPU", single.Api * scale, "s");
        context.AddMeasurement(Name, $"one at a time, scaled from {sample.Length} runs: PostgreSQL CPU", single.Postgres * scale, "s");
    }

    private static Uri CreateUri(string path) => new("/api/v1/" + path, UriKind.Relative);

    private static async Task GenerateHistoryAsync(RunningInstallation installation, int runs, CancellationToken cancellationToken)
    {
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var startInfo = new ProcessStartInfo("dotnet", [cli, "demo", "history", "--runs", $"{runs}"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["CAVRA_DATA"] = installation.Data.Root },
        };
        using var process = Process.Start(startInfo)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(cancellationToken), process.StandardError.ReadToEndAsync(cancellationToken));
        await process.WaitForExitAsync(cancellationToken);
        if (process.ExitCode != 0) throw new InvalidOperationException($"cavra demo history: {await error}{await output}");
    }

    /// <summary>Verifies the archive against the server's public key and anchor files, and returns the IDs of its runs.</summary>
    private static async Task<long[]> VerifyArchiveAsync(
        RunningInstallation installation, HttpClient http, FileStream archive, CancellationToken cancellationToken)
    {
        var keys = await http.GetFromJsonAsync<JsonElement>(CreateUri("keys"), cancellationToken);
        using var key = EvidencePublicKey.FromPem(keys.GetProperty("keys")[0].GetProperty("pem").GetString()!);
        archive.Position = 0;
        var result = EvidenceVerifier.Verify(archive, [key], [.. AnchorFile.EnumerateFiles(installation.Data)]);
        return result is { Verdict: EvidenceVerdict.Intact, Archive: { } manifest }
            ? [.. manifest.Runs.Select(r => r.SessionId)]
            : throw new InvalidOperationException($"the archive failed verification: {string.Join("; ", result.Findings.Take(3))}");
    }
}
