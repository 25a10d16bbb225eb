using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A step's rollback and its result.</summary>
[GenerateSerializer, Alias("cavra.rollback-view"), Immutable]
public sealed record RollbackView
{
    [Id(0)] public required StepCommand Command { get; init; }
    [Id(1)] public ImmutableArray<string> Conditions { get; init; } = [];

    /// <summary>
    /// The rollback's state, using the same values as a step (running, succeeded or failed); null until the rollback is requested.
    /// </summary>
    [Id(2)] public StepState? State { get; init; }
    [Id(3)] public StepOutcome? Outcome { get; init; }
    [Id(4)] public int? ExitCode { get; init; }
    [Id(5)] public string? Digest { get; init; }

    /// <summary>The user that the rollback runs as on its hosts (additive).</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Become { get; init; }

    /// <summary>
    /// For a manual rollback, the task that replaces the command. While the state is pending, the run waits for the answer (additive).
    /// </summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepQuestion? Ask { get; init; }

    /// <summary>Whether the rollback restores the Kubernetes objects that the step changed, instead of running a command. Default: false.</summary>
    [Id(110), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Automatic { get; init; }
}
