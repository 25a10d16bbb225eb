namespace Cavra.Actors.Contracts.Architecture;

/// <summary>
/// Checks the coding rules that let the simulator run the real grains deterministically and in virtual time (docs/internals/simulation.md).
/// </summary>
public class GrainCodeTests
{
    private static readonly string[] Projects = ["Grains", "Grains.Abstractions", "Application", "Core/Domain", "Core/Contracts", "Core/Assurance"];

    // Worker links are exempt: they run alongside the worker's connection, never in a grain.
    private static readonly IReadOnlyList<string> GrainSourceFiles =
    [
        .. Projects.SelectMany(project => SourceTree.ListFiles($"src/{project}")).Except(["src/Application/Policy/PolicyTrialRunner.cs"])
            .Where(file => !file.StartsWith("src/Application/Workers/WorkerChannelLink", StringComparison.Ordinal)),
    ];

    [Fact]
    public void GrainCode_AsyncCalls_StayOnGrainScheduler() =>
        SourceTree
            .FindOccurrences(
                GrainSourceFiles,
                "ConfigureAwait(false)",
                "Task.Run(",
                "Task.Factory.StartNew",
                "new Thread(",
                "ThreadPool.",
                ".Result;",
                ".Wait()",
                "GetAwaiter().GetResult()"
            )
            .ShouldBeEmpty();

    [Fact]
    public void GrainCode_TimeAndRandomness_UseInjectedProviders() =>
        SourceTree
            .FindOccurrences(
                GrainSourceFiles,
                "DateTime.Now",
                "DateTime.UtcNow",
                "DateTimeOffset.Now",
                "DateTimeOffset.UtcNow",
                "TimeProvider.System",
                "Guid.NewGuid",
                "Random.Shared",
                "new Random(",
                "Environment.TickCount",
                "Stopwatch.",
                "Task.Delay(",
                "Thread.Sleep("
            )
            .ShouldBeEmpty();

    /// <summary>A log field has the same name in every message, so a search for <c>session_id</c> finds all of them.</summary>
    [Fact]
    public void LogMessages_Placeholders_UseSpecifiedFieldNames() =>
        SourceTree.FindOccurrences(SourceTree.ListFiles("src").Where(f => SourceTree.ReadLines(f).Any(l => l.Contains("[LoggerMessage(", StringComparison.Ordinal))),
            "{Session}", "{Tenant}", "{Worker}", "{Step}", "{Approval}", "{Sandbox}", "{Trace}").ShouldBeEmpty();
}
