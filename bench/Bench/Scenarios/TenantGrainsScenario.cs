using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Probes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>tenant-grains</c> scenario: measures the calls and the exclusive time that one run costs each grain that a tenant's runs share.
/// More silos do not help such a grain, so one second divided by its exclusive time is an upper limit for the tenant's runs per second.
/// </summary>
internal sealed class TenantGrainsScenario : IScenario
{
    private const int Clients = 64;

    // Allows 5,000 runs per second, which is ten times the throughput of one small server.
    private const double MaxExclusiveMicroseconds = 200;

    // Each run has its own input and target, so it needs a newly compiled plan and a lock, but never waits for another run.
    private const string LockingRunbook = """
        runbook_id: rb-bench-locks
        title: Three steps on one target
        owner: bench
        environments: [dev]
        inputs:
          - {name: service, required: true, pattern: "[a-z0-9-]+"}
        steps:
          - {name: one, command: ["/bin/true", "{{inputs.service}}"], targets: ["service:{{inputs.service}}"], confidence_score: 1.0}
          - {name: two, command: ["/bin/true"], confidence_score: 1.0}
          - {name: three, command: ["/bin/true"], confidence_score: 1.0}
        """;

    private static readonly string[] SharedGrains = ["runbookcatalog", "dispatch", "targetlocks", "featureflags", "workerdirectory", "breakglass"];

    public string Name => "tenant-grains";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(
            noop: true, samples: false, startupHook: typeof(StartupHook).Assembly.Location);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-locks", LockingRunbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await RunLockingLoadAsync(installation, context.Duration * 6, cancellationToken);
        await MeasureLoadAsync(context, installation, "wf3", async () =>
            (await NoopSessionLoadGenerator.MeasureThroughputAsync(installation, Clients, context.Duration, cancellationToken)).Latencies.Count);
        await MeasureLoadAsync(context, installation, "inputs and locks", () => RunLockingLoadAsync(installation, context.Duration, cancellationToken));
    }

    private static async Task<long> RunLockingLoadAsync(RunningInstallation installation, TimeSpan duration, CancellationToken cancellationToken)
    {
        var (address, loadId) = (new Uri(installation.Dev.Api), Guid.NewGuid().ToString("N")[..8]);
        var (_, latencies) = await ClosedLoopLoadGenerator.MeasureThroughputAsync(
            address,
            Clients,
            duration,
            (client, n) => RawHttpConnection.BuildPostRequest(
                address,
                "/api/v1/executions",
                $$"""{"ticket_id":"BENCH-{{loadId}}-{{client}}-{{n}}","runbook_id":"rb-bench-locks","environment_profile":"dev-flex","inputs":{"service":"{{loadId}}-{{client}}-{{n}}"} }""",
                "Authorization: Bearer " + installation.Dev.Tokens["operator"],
                "Prefer: wait=25"),
            NoopSessionLoadGenerator.EnsureCompleted,
            cancellationToken);
        return latencies.Count;
    }

    private async Task MeasureLoadAsync(BenchContext context, RunningInstallation installation, string load, Func<Task<long>> runLoad)
    {
        var (before, cpuBefore) = (await ReadGrainLoadAsync(installation), CpuTime.FromInstallation(installation));
        double runs = await runLoad();
        var (after, cpu) = (await ReadGrainLoadAsync(installation), CpuTime.FromInstallation(installation) - cpuBefore);
        context.AddMeasurement(Name, $"{load}: runs/s at {Clients}", runs / context.Duration.TotalSeconds, "1/s");
        context.AddMeasurement(Name, $"{load}: API host CPU per run", cpu.Api / runs, "us");
        context.AddMeasurement(Name, $"{load}: PostgreSQL CPU per run", cpu.Postgres / runs, "us");
        foreach (var grain in (string[])[.. SharedGrains, "sessionplanner"])
        {
            var (start, end) = (before.GetValueOrDefault(grain, new(0, 0, 0)), after.GetValueOrDefault(grain, new(0, 0, 0)));
            var calls = (end.Calls - start.Calls) / runs;
            if (calls < 0.01) continue;
            var (exclusive, isShared) = ((end.Exclusive - start.Exclusive) / runs / 1000, SharedGrains.Contains(grain, StringComparer.Ordinal));
            var label = $"{load}: {grain}{(isShared ? "" : " (one per silo)")}";
            context.AddMeasurement(Name, $"{label}, calls per run", calls, "calls");
            context.AddMeasurement(Name, $"{label}, exclusive time per run", exclusive, "us",
                isShared ? $"<= {MaxExclusiveMicroseconds}" : null, isShared ? exclusive <= MaxExclusiveMicroseconds : null);
            context.AddMeasurement(Name, $"{label}, CPU on other threads per run", (end.Background - start.Background) / runs / 1000, "us");
        }
    }

    private static async Task<Dictionary<string, GrainLoad>> ReadGrainLoadAsync(RunningInstallation installation)
    {
        // Wait until the probe has written the calls that followed the last response, such as lock releases.
        await Task.Delay(GrainLoadProbe.WriteInterval * 4);
        var text = await File.ReadAllTextAsync(Path.Combine(installation.Data.Root, GrainLoadProbe.FileName));
        return JsonSerializer.Deserialize<Dictionary<string, GrainLoad>>(text)!;
    }
}
