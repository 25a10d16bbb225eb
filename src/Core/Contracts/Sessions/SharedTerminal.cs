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

    /// <summary>The people who chose the placeholder values in the command's text.</summary>
    [Id(4)] public ImmutableArray<ValueSupplier> Suppliers { get => field.IsDefault ? [] : field; init; }
}

/// <summary>A person who chose a value that a notebook's block uses.</summary>
/// <param name="Person">The user, or the owner of the service account that they used.</param>
/// <param name="Name">One of the person's values, as messages name it: a variable, or a placeholder in angle brackets.</param>
/// <param name="IsInText">Whether the value is part of the command's text. Otherwise, the command receives it as shell state.</param>
[GenerateSerializer, Alias("cavra.value-supplier"), Immutable]
public sealed record ValueSupplier(string Person, string Name, bool IsInText);
