using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>The calls that an analysis knows. Each set includes those before it, and any other call is an unknown change.</summary>
/// <remarks>
/// Planning knows <see cref="All"/>, and stores the smallest set that the step needs. Later analyses use the stored set, so that a program that is
/// added while a run waits changes neither the numbers of its calls nor what it saves. Step digests contain the explicit values.
/// </remarks>
internal enum ProgramSet
{
    /// <summary>The programs for files, services, processes and packages.</summary>
    Basic,

    Containers,

    /// <summary>Adds downloads, and git's pulls and checkouts.</summary>
    Deployments = 11,

    /// <summary>Adds the calls of git that reset, discard local changes or update submodules.</summary>
    GitResets = 12,

    /// <summary>Limits the programs that treat each file on its own to their approved matches.</summary>
    PerFile = 13,

    All = PerFile,
}

/// <summary>Converts a <see cref="ProgramSet"/> to and from the fields of a plan.</summary>
internal static class ProgramSetExtensions
{
    /// <summary>Returns zero for the sets that the plan's other fields imply.</summary>
    public static int ToStored(this ProgramSet programs) => programs > ProgramSet.Containers ? (int)programs : 0;

    public static ProgramSet GetPrograms(this PlannedHostChange? change) =>
        change is { Level: > 0 } ? (ProgramSet)change.Level : ProgramSet.Containers;

    public static ProgramSet GetPrograms(this PlannedProbe probe) => probe switch
    {
        { Level: > 0 } => (ProgramSet)probe.Level,
        { ListsContainers: true } => ProgramSet.Containers,
        _ => ProgramSet.Basic,
    };
}
