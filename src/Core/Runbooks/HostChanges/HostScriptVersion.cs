using System.Collections.Concurrent;
using Cavra.Actors.Runbooks.Guards;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.HostChanges;

/// <summary>
/// The shell functions that one release sends to hosts. A login certificate allows only exact texts, so the server signs those of the previous
/// release's workers too.
/// </summary>
/// <remarks>
/// <c>Level9/NAME.txt</c> has the released text of each script that has changed since, and is empty for a new script. Code that generates
/// shell text keeps its released output unless <see cref="IsCurrent"/>. <c>HostScriptVersionTests</c> enforces both.
/// </remarks>
public sealed record HostScriptVersion
{
    private static readonly string Protection = $$"""
        protected_reason={{ShellQuoting.QuoteAlways(HostPaths.ProtectedReason)}}
        is_protected() { case $1/ in {{string.Join('|', HostPaths.ProtectedPaths.Select(path => path + "/*"))}}) return 0 ;; esac; return 1; }
        is_protected_service() { case $1 in {{string.Join('|', HostPaths.ProtectedServices)}}) return 0 ;; esac; return 1; }

        """;

    private readonly ConcurrentDictionary<string, string> _scripts = new(StringComparer.Ordinal);
    private readonly string? _frozenFolder;

    private HostScriptVersion(string? frozenFolder)
    {
        _frozenFolder = frozenFolder;
        Inspect = Load("files", "units", "inspect", "protection");
        Journal = Load("files", "journal", "record");
        Save = Load("items", "save", "protection");
        Services = Load("units", "ssh-socket", "services");
        Restore = Load(
            "trees", "conflicts", "superseded", "tree-conflicts", "keep", "mounts",
            "paths", "directories", "permissions", "plan", "activate", "restore");
        Trees = Load("trees", "tree-items", "patterns") + $"max_items={HostPaths.MaxItems} max_entries={HostPaths.MaxTreeEntries}\n";
    }

    public static HostScriptVersion Current { get; } = new(frozenFolder: null);

    /// <summary>The scripts of release 1.0.0.</summary>
    public static HostScriptVersion Level9 { get; } = new("changes-9");

    /// <summary>Level 8 could only inspect, save and restore.</summary>
    internal static HostScriptVersion Level8 { get; } = Level9 with
    {
        Inspect = LoadLevel8("files", "inspect"),
        Journal = LoadLevel8("files", "journal"),
        Save = LoadLevel8("save"),
        Services = LoadLevel8("services"),
        Restore = LoadLevel8("restore"),
        Trees = "",
        CanQuiesce = false,
    };

    internal bool IsCurrent => _frozenFolder is null;

    internal string Inspect { get; private init; }

    internal string Journal { get; private init; }

    internal string Save { get; private init; }

    /// <summary>What <see cref="Save"/> and <see cref="Restore"/> need for services.</summary>
    internal string Services { get; private init; }

    internal string Restore { get; private init; }

    /// <summary>What saving needs for patterns and directories.</summary>
    internal string Trees { get; private init; }

    /// <summary>Whether the script can stop services before it saves their files.</summary>
    internal bool CanQuiesce { get; private init; } = true;

    /// <summary>Replaces the protection in a step with a lockout guard.</summary>
    internal string GuardedProtection => Load("access-files")
        + Load("protection").Replace("is_protected", "is_vital", StringComparison.Ordinal) + """
        is_protected() { is_vital "$1" && ! is_access_file "$1"; }
        is_protected_service() { is_vital_service "$1" && [ "${1%d}" != ssh ]; }

        """;

    internal string Observe => Load("files", "units", "observe");

    internal string Sources => Load("files", "sources");

    internal string Check => Journal + Save + Trees + Load("units", "check")
        + (IsCurrent ? $"allow_access_files() {{\n{GuardedProtection}}}\n" : "");

    internal string Load(params IEnumerable<string> names) => string.Concat(names.Select(name => _scripts.GetOrAdd(name, Read)));

    private string Read(string name)
    {
        var frozen = $"{_frozenFolder}/{name}";
        if (!IsCurrent && EmbeddedShellScript.Exists(frozen))
            return EmbeddedShellScript.Load(frozen);
        return name switch
        {
            "protection" => Protection,
            "access-files" => AccessFiles.ShellFunction,
            _ => EmbeddedShellScript.Load($"changes/{name}.sh"),
        };
    }

    private static string LoadLevel8(params string[] names) => string.Concat(names.Select(name => EmbeddedShellScript.Load($"changes-8/{name}")));
}
