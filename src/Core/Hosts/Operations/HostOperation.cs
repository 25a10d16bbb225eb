using Cavra.Actors.Hosts.Checkouts;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Operations;

public enum HostOperationKind
{
    Write,
    Edit,
    Copy,
    Install,
    Move,
    HardLink,
    Symlink,
    Remove,
    MakeDirectory,
    Touch,
    ChangeMode,
    ChangeOwner,
    EnterDirectory,
    Service,
    Extract,
    MakeParents,
    Checkout,
}

/// <summary>One change that a command makes to one file or service.</summary>
/// <param name="Target">An absolute path, or the name of a service.</param>
public sealed record HostOperation(HostOperationKind Kind, string Target)
{
    /// <summary>The user that sudo or <c>become</c> runs the operation as, or null for the login user.</summary>
    public string? Account { get; init; }

    /// <summary>The path to copy, move or link, the text of a symbolic link, Docker's verb for a container, or git's operand.</summary>
    public string Source { get; init; } = "";

    /// <summary>The file name to use if the target is a directory, sed's backup suffix, or the verb for a service.</summary>
    public string Name { get; init; } = "";

    /// <summary>The program's options as letters. <c>a</c> also marks an append, and <c>L</c> marks <c>sed --follow-symlinks</c>.</summary>
    public string Switches { get; init; } = "";

    public string? Mode { get; init; }

    public string? User { get; init; }

    /// <summary>The new group. Empty means the login group of <see cref="User"/>.</summary>
    public string? Group { get; init; }

    /// <summary>What a write or an edit puts in the file, or null if only the host can tell.</summary>
    public ContentSource? Content { get; init; }

    /// <summary>The edit whose patch a write applies, in place of <see cref="Content"/>.</summary>
    public FileEditCommand? Edit { get; init; }

    /// <summary>The target of a git call, or null for any other operation.</summary>
    public CheckoutRequest? Checkout { get; init; }

    /// <summary>Whether the paths are patterns, as <see cref="PathPatternReader"/> defines them.</summary>
    public bool IsExpandedOnHost { get; init; }

    /// <summary>Whether a change of the mode or owner applies to what the target links to.</summary>
    public bool FollowsLink { get; init; } = true;

    /// <summary>Whether this stops a service, and the command does nothing but that beforehand.</summary>
    public bool IsLeadingStop { get; init; }

    /// <summary>Whether a symbolic link as the source is itself copied, moved or linked.</summary>
    public bool KeepsSourceLink => Kind is HostOperationKind.Move or HostOperationKind.HardLink || (Kind == HostOperationKind.Copy && Has("aPdrR"));

    /// <summary>Whether a target that links to a directory is replaced instead of entered.</summary>
    public bool KeepsTargetLink => Kind is HostOperationKind.HardLink or HostOperationKind.Symlink && Has("n");

    /// <summary>Whether one of its paths was written with <c>..</c>.</summary>
    public bool UsesParent { get; init; }

    public bool ChangesFiles => Kind is not (HostOperationKind.Service or HostOperationKind.EnterDirectory);

    public bool IsContainer => Kind == HostOperationKind.Service && Source.Length > 0;

    /// <summary>Whether the target is a command that reloads a server, instead of the name of a service.</summary>
    public bool IsReloadCommand => this is { Kind: HostOperationKind.Service, Name: HostChangeItem.Run, IsContainer: false };

    /// <summary>Returns whether any of the switches is set.</summary>
    public bool Has(string switches) => Switches.AsSpan().ContainsAny(switches);
}

/// <summary>Text followed by the content of files, passed through programs that only transform their input.</summary>
public sealed record ContentSource(string Text)
{
    public ImmutableArray<string> Files { get; init; } = [];

    public ImmutableArray<ImmutableArray<string>> Filters { get; init; } = [];
}

/// <summary>The changes that a command makes on a host.</summary>
/// <param name="Operations">The changes that are known, in order.</param>
/// <param name="Problem">Why the command may have other effects, as a clause, or null.</param>
/// <param name="PreviewProblem">Why the result cannot be calculated in advance, as a clause, or null.</param>
public sealed record HostCommandEffects(ImmutableArray<HostOperation> Operations, string? Problem, string? PreviewProblem)
{
    /// <summary>Whether the command can succeed without having tried every operation.</summary>
    public bool CanSkipOperations { get; init; }

    /// <summary>The smallest set that can undo every call.</summary>
    internal ProgramSet Programs { get; init; }

    public bool IsExpandedOnHost => Operations.Any(operation => operation.IsExpandedOnHost);

    /// <summary>Whether the command only reloads servers with their own tools. Such a step can be its own rollback, and needs no copies.</summary>
    public bool OnlyRunsReloads => Problem is null && Operations.Any(operation => operation.IsReloadCommand)
        && Operations.All(operation => operation.IsReloadCommand || operation.Kind == HostOperationKind.EnterDirectory);

    internal static HostCommandEffects ForProblem(string problem) => new([], problem, problem);
}
