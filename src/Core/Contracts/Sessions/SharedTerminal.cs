using Cavra.Actors.Identity;

namespace Cavra.Actors.Sessions;

/// <summary>Shell state that passes from one run to the next, as it does between the blocks of a notebook.</summary>
/// <param name="Scope">Identifies the runs that share the state. It selects the key for secret values and the worker's <c>/work</c> folder.</param>
[GenerateSerializer, Alias("cavra.shared-terminal"), Immutable]
public sealed record SharedTerminal(string Scope)
{
    /// <summary>The variables that earlier runs left on the worker and on each host.</summary>
    [Id(1)] public ImmutableArray<ShellState> States { get; init; } = [];

    /// <summary>Variables that a user entered. A command receives one if it refers to it and no earlier run set it.</summary>
    [Id(2)] public ImmutableArray<ShellVariable> Defaults { get; init; } = [];

    /// <summary>The worker that has the files of the earlier runs.</summary>
    [Id(3)] public WorkerId? Worker { get; init; }
}
