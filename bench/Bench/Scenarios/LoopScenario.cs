using System.Diagnostics;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>loops</c> scenario: compares planning a <c>for_each</c> step with 100 and 1,000 items. After that, it is one command.</summary>
internal sealed class LoopScenario : IScenario
{
    private const int Rounds = 40;
    private const double MaxRatio = 10;
    private const string Runbook = """
        runbook_id: rb-loop
        inputs: [{name: files, type: list, required: true}]
        steps: [{for_each: "{{inputs.files}}", command: [gzip, --, "{{item}}"], irreversible: true}]
        """;

    public string Name => "loops";

    public Task RunAsync(BenchContext context, CancellationToken cancellationToken)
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
        context.AddMeasurement(Name, "time for ten times the items, median", time, "x", $"<= {MaxRatio}", time <= MaxRatio);
        context.AddMeasurement(Name, "allocation for ten times the items, median", size, "x", $"<= {MaxRatio}", size <= MaxRatio);
        return Task.CompletedTask;
    }

    /// <param name="round">Makes the items differ, so that no cache has their command.</param>
    private static (double Milliseconds, double Bytes) Measure(CompileRequest request, int round, int count)
    {
        var items = JsonSerializer.Serialize(Enumerable.Range(1000, count).Select(number => $"/srv/{round}/{number}.log"));
        request = request with { InputsJson = ImmutableSortedDictionary<string, string>.Empty.Add("files", items) };
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        var clock = Stopwatch.StartNew();
        if (PlanCompiler.Compile(request).Problems is [var problem, ..])
            throw new InvalidOperationException($"the loop was refused: {problem}");
        return (clock.Elapsed.TotalMilliseconds, GC.GetAllocatedBytesForCurrentThread() - allocated);
    }
}
