namespace Cavra.Actors.Contracts.Architecture;

/// <summary>What lets the simulator run the real grains in an order of its own and in virtual time (docs/internals/simulation.md).</summary>
public class GrainCodeTests
{
    private static readonly string[] Projects = ["Grains", "Grains.Abstractions", "Application", "Core/Domain", "Core/Contracts", "Core/Assurance"];

    // A worker's channel runs beside its connection, never in a grain.
    private static readonly IReadOnlyList<string> GrainCode =
    [
        .. Projects.SelectMany(project => SourceTree.Files($"src/{project}")).Except(["src/Application/Policy/PolicyTrialRunner.cs"])
            .Where(file => !file.StartsWith("src/Application/Workers/WorkerChannelLink", StringComparison.Ordinal)),
    ];

    [Fact]
    public void GrainCode_NeverLeavesItsScheduler() =>
        SourceTree
            .Mentions(
                GrainCode,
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
    public void GrainCode_TakesTimeAndChanceThroughTheDoor() =>
        SourceTree
            .Mentions(
                GrainCode,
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

    /// <summary>One field has one name on every line, so that a search by <c>session_id</c> finds all of them.</summary>
    [Fact]
    public void LogLines_NameTheSpecsFieldsAsTheSpecDoes() =>
        SourceTree.Mentions(SourceTree.Files("src").Where(f => SourceTree.Lines(f).Any(l => l.Contains("[LoggerMessage(", StringComparison.Ordinal))),
            "{Session}", "{Tenant}", "{Worker}", "{Step}", "{Approval}", "{Sandbox}", "{Trace}").ShouldBeEmpty();
}
