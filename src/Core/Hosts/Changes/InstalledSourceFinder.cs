using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Changes;

/// <summary>Finds the files on a host whose content a command installs elsewhere. Logs and the sources of backups are expected to change.</summary>
public static partial class InstalledSourceFinder
{
    /// <summary>A placeholder for the directory in which commands start, which only the host knows.</summary>
    private const string LoginDirectory = "/~";

    /// <summary>Returns paths that are absolute or relative to the login directory.</summary>
    /// <param name="earlierSteps">The run's earlier steps on the same host. The files that they may write are omitted.</param>
    public static ImmutableArray<string> Find(PlannedStep step, StepCommand command, IEnumerable<PlannedStep> earlierSteps)
    {
        var earlier = earlierSteps.Where(other => !other.IsProvenReadOnly).Select(other => Analyze(other, other.Command)).ToList();
        if (earlier.Exists(effects => effects.Problem is not null))
            return [];
        var written = earlier.SelectMany(effects => effects.Operations).Where(operation => operation.Kind != EnterDirectory).ToList();
        return
        [
            .. Analyze(step, command).Operations
                .SelectMany(operation => ListSources(operation).Where(source => IsInstalled(source, operation.Target)))
                .Where(source => !written.Exists(operation => IsWithin(source, operation.Target)))
                .Select(source => HostPaths.IsBelow(source, LoginDirectory) ? source[(LoginDirectory.Length + 1)..] : source)
                .Distinct(StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns whether the operations change files, involve no log, and do more than make backups.</summary>
    internal static bool ChangesOnlyStableFiles(IEnumerable<HostOperation> operations)
    {
        var changes = operations.Where(operation => operation.Kind is not (Service or EnterDirectory)).ToList();
        var paths = changes.SelectMany(operation => ListSources(operation).Add(operation.Target)).Select(HostPaths.RemoveParents);
        return !paths.Any(LiveFileRegex().IsMatch)
            && changes.Exists(operation => operation.Kind != Copy || IsInstalled(operation.Source, operation.Target));
    }

    private static HostCommandEffects Analyze(PlannedStep step, StepCommand command) =>
        HostCommandAnalyzer.Analyze(command, step.WorkingDirectory == "/work" ? LoginDirectory : step.WorkingDirectory, step.Become, []);

    private static ImmutableArray<string> ListSources(HostOperation operation) => operation switch
    {
        { Kind: Copy or Install or Move or HardLink } => [operation.Source],
        { Kind: Symlink, Source: ['/', ..] } => [operation.Source],
        { Kind: Write, Content: { } content } => content.Files,
        _ => [],
    };

    private static bool IsWithin(string path, string other) => HostPaths.IsBelow(HostPaths.RemoveParents(path) + "/", HostPaths.RemoveParents(other));

    private static bool IsInstalled(string source, string target)
    {
        source = HostPaths.RemoveParents(source);
        target = HostPaths.RemoveParents(target);
        if (HostPaths.IsStepFile(source) || LiveFileRegex().IsMatch(source))
            return false;
        if (IsTemporary(target) && !IsTemporary(source))
            return false;
        return !BackupRegex.IsMatch(target);
    }

    private static bool IsTemporary(string path) => path.Split('/') is ["", "tmp", ..] or ["", "var", "tmp", ..];

    [GeneratedRegex(@"^/(?:proc|sys|dev)/|/logs?/|[._]log$|\.out$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex LiveFileRegex();

    private static BoundedRegex BackupRegex => field ??= new(@"/backups?(?:/|$)|(?:[._-](?:bak|backup|old|orig|save)[-.0-9]*|~)$");
}
