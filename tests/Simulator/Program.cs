using System.CommandLine;
using Cavra.Actors.Simulation;
using Cavra.Actors.Simulator;

// Exit codes: 0 if all rules held, 1 if a rule was violated, 2 for a usage error, and 3 if `--every-situation` is set and a situation was
// not reached.
const int ViolationExitCode = 1, UsageExitCode = 2, NotReachedExitCode = 3;
const int MaxShrinkingRuns = 600, MaxFailuresShown = 3;

var seed = new Option<int?>("--seed") { Description = "run this seed alone and print all that happens; same seed, same trace" };
var scope = new Option<string?>("--scope") { Description = "with --seed: only this part of its run, as a shrunk failure printed it" };
var from = new Option<int>("--from") { Description = "first seed of a sweep", DefaultValueFactory = _ => 1 };
var seeds = new Option<int?>("--seeds") { Description = "how many seeds; 1000 unless --minutes is given" };
var minutes = new Option<double?>("--minutes") { Description = "stop after so long" };
var faults = new Option<string>("--faults")
{
    Description = "what may go wrong, with commas: " + string.Join(", ", Enum.GetNames<FaultKinds>().Select(n => n.ToLowerInvariant())),
    DefaultValueFactory = _ => "all",
};
var everySituation = new Option<bool>("--every-situation") { Description = "fail (exit code 3) when a situation was never reached" };
faults.Validators.Add(result =>
{
    var names = Enum.GetNames<FaultKinds>();
    foreach (var word in result.GetValueOrDefault<string>()!.Split(',', StringSplitOptions.TrimEntries))
        if (!names.Contains(word, StringComparer.OrdinalIgnoreCase))
            result.AddError($"--faults: '{word}' is not a kind of fault; there are {string.Join(", ", names.Select(n => n.ToLowerInvariant()))}");
});
seeds.Validators.Add(result =>
{
    if (result.GetValueOrDefault<int?>() is <= 0) result.AddError("--seeds: at least 1");
});
minutes.Validators.Add(result =>
{
    if (result.GetValueOrDefault<double?>() is <= 0 or > 100_000) result.AddError("--minutes: more than zero, at most 100000");
});
scope.Validators.Add(result =>
{
    if (result.GetValueOrDefault<string?>() is { } text && SimulationScope.TryParse(text, out var problem) is null) result.AddError($"--scope: {problem}");
});
var traces = new Option<bool>("--traces") { Description = "print the digest of each seed's trace: the same in every process at the same commit" };
var mutations = new Option<string?>("--mutations")
{
    Description = "check the simulator itself: each deliberate bug, or those with this in their name, has to be found within --seeds (10000)",
    Arity = ArgumentArity.ZeroOrOne,
};
var part = new Option<string>("--part")
{
    Description = "with --mutations: of them K/N, each N-th from the K-th on",
    DefaultValueFactory = _ => "1/1",
};
part.Validators.Add(result =>
{
    if (ParseShard(result.GetValueOrDefault<string>()!) is null) result.AddError("--part: K/N with K from 1 to N");
});
var firstFailure = new Option<bool>("--first-failure") { Description = "print the first seed that fails, and no more", Hidden = true };
var root = new RootCommand(
    "Runs clusters in virtual time, each from a seed: the real grains, and workers, people, network, database and processes that fail."
)
{
    seed, scope, from, seeds, minutes, faults, everySituation, traces, mutations, part, firstFailure,
};
root.Validators.Add(result =>
{
    if (result.GetValue(scope) is not null && result.GetValue(seed) is null)
        result.AddError("--scope: needs --seed");
    if (result.GetValue(seed) is not null && (result.GetValue(seeds) ?? result.GetValue(minutes)) is not null)
        result.AddError("--seed: runs one seed; --seeds and --minutes are for a sweep (its first seed is --from)");
});
root.SetAction(parsed =>
{
    if (parsed.GetResult(mutations) is not null)
    {
        var (k, n) = ParseShard(parsed.GetValue(part)!)!.Value;
        return new MutationTestRunner(SourceRootLocator.FindRoot(), parsed.GetValue(seeds) ?? 10_000, Console.Out)
            .RunMutations(parsed.GetValue(mutations), k, n);
    }

    var kinds = Enum.Parse<FaultKinds>(parsed.GetValue(faults)!, ignoreCase: true);
    var fullScope = SimulationScope.Full with { Allowed = kinds };
    if (parsed.GetValue(firstFailure))
        return FailingSeedFinder.PrintFailure(
            Console.Out,
            FailingSeedFinder.FindLowest(parsed.GetValue(from), parsed.GetValue(seeds) ?? 10_000, fullScope, Environment.ProcessorCount)
        )
            ? ViolationExitCode
            : 0;
    if (parsed.GetValue(seed) is { } singleSeed)
    {
        var seedScope = parsed.GetValue(scope) is { } text ? SimulationScope.TryParse(text, out _)! : fullScope;
        var result = SimulatedCluster.RunSeed(singleSeed, seedScope);
        SimulationReportPrinter.PrintFullRun(Console.Out, result);
        return result.Failed ? ViolationExitCode : 0;
    }

    var limit = parsed.GetValue(minutes) is { } length ? TimeSpan.FromMinutes(length) : (TimeSpan?)null;
    var first = parsed.GetValue(from);
    var count = Math.Min(parsed.GetValue(seeds) ?? (limit is null ? 1000 : int.MaxValue), int.MaxValue - Math.Max(0, first));
    Action<SimulationResult>? onResult = parsed.GetValue(traces)
        ? r => Console.Out.WriteLine($"seed {r.Seed} trace {r.Digest}{(r.Failed ? " FAILED: " + r.Violations[0] : "")}")
        : null;
    var sweep = new ParallelSeedRunner(
        fullScope, Environment.ProcessorCount)
    { OnProgress = s => SimulationReportPrinter.PrintProgress(Console.Error, s), OnResult = onResult };
    sweep.RunSeeds(first, count, limit);
    SimulationReportPrinter.PrintSummary(Console.Out, sweep);
    foreach (var failed in sweep.Failures.Take(MaxFailuresShown))
        SimulationReportPrinter.PrintShrunkFailure(Console.Out, failed, new((s, p) => SimulatedCluster.RunSeed(s, p), MaxShrinkingRuns));
    if (sweep.FailureCount > MaxFailuresShown)
        Console.Out.WriteLine(
            $"and {sweep.FailureCount - MaxFailuresShown} more, the first of them: {string.Join(", ", sweep.Failures.Skip(MaxFailuresShown).Select(f => f.Seed.ToString(CultureInfo.InvariantCulture)))}"
        );
    if (sweep.FailureCount > 0)
        return ViolationExitCode;
    return parsed.GetValue(everySituation) && sweep.Situations.GetUnreachedSituations().Any() ? NotReachedExitCode : 0;
});
var arguments = root.Parse(args);
var code = arguments.Invoke();
return arguments.Errors.Count > 0 ? UsageExitCode : code;

static (int K, int N)? ParseShard(string text) =>
    text.Split('/') is [var first, var second] && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var k)
    && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && k >= 1 && k <= n ? (k, n) : null;
