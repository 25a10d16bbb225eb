using System.Collections.Frozen;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>The programs whose changes Cavra knows.</summary>
internal static class HostPrograms
{
    private static readonly IHostProgram[] All =
    [
        new AptProgram(),
        new ArchiveProgram(),
        new CopyProgram(),
        new DockerProgram(),
        new DownloadProgram(),
        new FindProgram(),
        new GitProgram(),
        new PermissionProgram(),
        new RemoveProgram(),
        new SedProgram(),
        new ServiceProgram(),
        new SignalProgram(),
        new WriteProgram(),
    ];

    private static readonly FrozenDictionary<string, IHostProgram> ProgramsByName = All
        .SelectMany(program => program.Names.Select(name => KeyValuePair.Create(name, program)))
        .ToFrozenDictionary(StringComparer.Ordinal);

    public static IHostProgram? Find(ProgramCall call, ProgramSet programs = ProgramSet.All) =>
        ProgramsByName.GetValueOrDefault(call.Program) is { } program && program.GetSet(call) <= programs ? program : null;
}
