namespace Cavra.Actors.Sessions;

/// <summary>What a line of <c>cavra shell</c> needs beyond the state that its script restores (ADR 48).</summary>
[GenerateSerializer, Alias("cavra.planned-line"), Immutable]
public sealed record PlannedLine
{
    /// <summary>Whether the line receives values that its script does not contain. It then has neither a diff nor an automatic undo.</summary>
    [Id(0)] public bool ReceivesState { get; init; }

    /// <summary>Whether any of those values may be secret.</summary>
    [Id(1)] public bool ReceivesSecrets { get; init; }

    /// <summary>The received variables that policy evaluates, without their values.</summary>
    [Id(2)] public ImmutableArray<ShellVariable> Hidden { get; init; } = [];

    /// <summary>The earlier commands, such as <c>source .env</c>, that may have set received variables.</summary>
    [Id(3)] public ImmutableArray<string> Origins { get; init; } = [];

    /// <summary>The line's own such commands.</summary>
    [Id(4)] public ImmutableArray<string> Sources { get; init; } = [];

    /// <summary>The variables that the line takes from the user's login profile. <see cref="ShellVariable.Any"/> stands for all.</summary>
    [Id(5)] public ImmutableArray<string> LoginNames { get; init; } = [];

    /// <summary>Whether the line mentions <c>$?</c>.</summary>
    [Id(6)] public bool ReadsStatus { get; init; }

    /// <summary>The value of <c>$?</c>, or null if it is the exit code of the previous step.</summary>
    [Id(7)] public int? Status { get; init; }

    /// <summary>Whether the line runs without a changed <c>PATH</c>, and searches the administrative directories instead.</summary>
    [Id(8)] public bool UsesSystemPath { get; init; }

    /// <summary>Whether the line only changes the directory, and can do so even if the current one is gone.</summary>
    [Id(9)] public bool LeavesDirectory { get; init; }

    /// <summary>The state that the line is expected to leave.</summary>
    [Id(10)] public ShellView Prediction { get; init; } = new();
}
