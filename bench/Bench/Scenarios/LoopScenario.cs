using System.Diagnostics;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>loops</c> scenario: compares a <c>for_each</c> step with 100 and 1,000 items, in planning alone and as a whole run.
/// It also compares an item on a host with a command through plain <c>ssh</c>.
/// </summary>
internal sealed class LoopScenario : IScenario
{
    private const int Rounds = 40;
    private const int RunRounds = 3;
    private const int HostItems = 100;
    private const double MaxRatio = 10;
    private const string Runbook = """
        runbook_id: rb-loop
        inputs: [{name: files, type: list, required: true}]
        steps: [{for_each: "{{inputs.files}}", command: [gzip, --, "{{item}}"], irreversible: true}]
        """;

    public string Name => "loops";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var request = new CompileRequest
        {
            Runbook = RunbookLoader.Load(Runbook).Runbook!,
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.ProdStandard,
            Policy = PolicyData.Load("preset: team", out _)!,
        };
        var times = new List<double>();
        var sizes = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            var few = Measure(request, round, 100);
            var many = Measure(request, round, 1000);
            times.Add(many.Milliseconds / few.Milliseconds);
            sizes.Add(many.Bytes / few.Bytes);
        }

        var time = times.Order().ElementAt(Rounds / 2);
        var size = sizes.Order().ElementAt(Rounds / 2);
        context.AddMeasurement(Name, "planning time for ten times the items, median", time, "x", $"<= {MaxRatio}", time <= MaxRatio);
        context.AddMeasurement(Name, "allocation for ten times the items, median", size, "x", $"<= {MaxRatio}", size <= MaxRatio);

        await using var installation = await BenchInstallation.StartAsync(noop: false);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        var runs = new List<double>();
        for (var round = 0; round < RunRounds; round++)
        {
            var few = await MeasureRunAsync(installation, round, 100, cancellationToken);
            runs.Add(await MeasureRunAsync(installation, round, 1000, cancellationToken) / few);
        }

        var run = runs.Order().ElementAt(RunRounds / 2);
        context.AddMeasurement(Name, "a whole run's time for ten times the items, median", run, "x", $"<= {MaxRatio}", run <= MaxRatio);
        await CompareWithSshAsync(context, installation, cancellationToken);
    }

    private async Task CompareWithSshAsync(BenchContext context, RunningInstallation installation, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(BenchCommands.HostName));
        var program = await PackagedPrograms.BuildCliAsync(cancellationToken);
        await BenchCommands.AddHostAsync(program, installation, hosts, cancellationToken);
        var ssh = BenchCommands.CreateCommands(program, installation, hosts).Ssh;
        var ratios = new List<double>();
        for (var round = 0; round < RunRounds; round++)
        {
            var loop = await MeasureRunAsync(installation, RunRounds + round, HostItems, cancellationToken, BenchCommands.HostName);
            var clock = Stopwatch.StartNew();
            for (var item = 0; item < HostItems; item++)
                await BenchCommands.RunProgramAsync(ssh, cancellationToken);
            ratios.Add(loop / clock.Elapsed.TotalMilliseconds);
        }

        var ratio = ratios.Order().ElementAt(RunRounds / 2);
        context.AddMeasurement(Name, "an item on a host over a command through ssh, median", ratio, "x", "<= 1", ratio <= 1);
    }

    private static async Task<double> MeasureRunAsync(
        RunningInstallation installation, int round, int count, CancellationToken cancellationToken, string? host = null)
    {
        var id = $"rb-loop-{round}-{count}";
        await BenchInstallation.PutRunbookAsync(installation, id, $$$"""
            runbook_id: {{{id}}}
            {{{(host is null ? "" : "hosts: " + host)}}}
            steps: [{for_each: {{{CreateItems(round, count)}}}, command: [basename, "{{item}}"], confidence_score: 1.0, on_failure: fail}]
            """);
        var clock = Stopwatch.StartNew();
        var session = await BenchSessionClient.StartSessionAsync(installation, id, cancellationToken: cancellationToken);
        var finalEvent = await BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken);
        return finalEvent == "session.completed" ? clock.Elapsed.TotalMilliseconds : throw new InvalidOperationException($"{id}: {finalEvent}");
    }

    private static string CreateItems(int round, int count) =>
        JsonSerializer.Serialize(Enumerable.Range(1000, count).Select(number => $"/srv/{round}/{number}.log"));

    /// <param name="round">Makes the items differ, so that no cache has their command.</param>
    private static (double Milliseconds, double Bytes) Measure(CompileRequest request, int round, int count)
    {
        var items = CreateItems(round, count);
        request = request with { InputsJson = ImmutableSortedDictionary<string, string>.Empty.Add("files", items) };
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        var clock = Stopwatch.StartNew();
        if (PlanCompiler.Compile(request).Problems is [var problem, ..])
            throw new InvalidOperationException($"the loop was refused: {problem}");
        return (clock.Elapsed.TotalMilliseconds, GC.GetAllocatedBytesForCurrentThread() - allocated);
    }
}
