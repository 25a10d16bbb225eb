using System.Collections.Concurrent;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts;

/// <summary>
/// The shell functions that one release sends to hosts. A login certificate allows only exact texts, so the server signs those of earlier
/// releases' workers too.
/// </summary>
/// <remarks>
/// Released scripts are recorded (<c>tests/Stored/README.md</c>), so you can edit the current ones. Code that generates shell text must keep its
/// output for each earlier <see cref="Level"/>. <c>HostScriptVersionTests</c> and <c>RecordedPlanTests</c> check that.
/// </remarks>
public sealed class HostScriptVersion
{
    private static readonly string Protection = $$"""
        protected_reason={{ShellQuoting.QuoteAlways(HostPaths.ProtectedReason)}}
        is_protected() { case $1/ in {{string.Join('|', HostPaths.ProtectedPaths.Select(path => path + "/*"))}}) return 0 ;; esac; return 1; }
        is_protected_service() { case $1 in {{string.Join('|', HostPaths.ProtectedServices)}}) return 0 ;; esac; return 1; }

        """;

    /// <summary>Only a server that signs certificates needs these.</summary>
    private static readonly Lazy<ImmutableArray<HostScriptVersion>> Records = new(() => [.. ReadRecords()]);

    private readonly ConcurrentDictionary<string, string> _scripts = new(StringComparer.Ordinal);
    private readonly Func<string, string> _read;

    private HostScriptVersion(int level, Func<string, string> read)
    {
        Level = level;
        _read = read;
    }

    public static HostScriptVersion Current { get; } = new(FormatLevel.Newest, ReadCurrent);

    /// <summary>The releases since 1.0.0, newest first.</summary>
    internal static IEnumerable<HostScriptVersion> Released => Records.Value.SkipLast(1);

    /// <summary>Level 8 could only inspect, save and restore.</summary>
    internal static HostScriptVersion Level8 => Records.Value[^1];

    /// <summary>The release's <see cref="FormatLevel"/>.</summary>
    internal int Level { get; }

    internal string Inspect => field ??= LoadParts(["files", "units", "inspect", "protection"], level8: ["files", "inspect"]);

    internal string Journal => field ??= LoadParts(["files", "journal", "record"], level8: ["files", "journal"]);

    internal string Save => field ??= LoadParts(["items", "save", "protection"], level8: ["save"]);

    /// <summary>What <see cref="Save"/> and <see cref="Restore"/> need for services.</summary>
    internal string Services => field ??= LoadParts(["units", "ssh-socket", "services"], level8: ["services"]);

    internal string Restore => field ??= LoadParts(
        [
            "trees", "conflicts", "superseded", "tree-conflicts", "keep", "mounts",
            "paths", "directories", "shared", "links", "permissions", "plan", "activate", "reloads", "restore",
        ],
        level8: ["restore"]);

    /// <summary>What saving needs for patterns and directories.</summary>
    internal string Trees => field ??= !Supports(FormatFeature.TreeUndo)
        ? ""
        : Load("trees", "tree-items", "patterns") + $"max_items={HostPaths.MaxItems} max_entries={HostPaths.MaxTreeEntries}\n";

    /// <summary>The functions for git working trees that saving and restoring share.</summary>
    internal string Checkouts => Load("checkout-save", "checkout-lists", "checkout-snapshot");

    internal string CheckoutRestore => Load("checkout-restore", "checkout-plan");

    /// <summary>Whether the script can stop services before it saves their files.</summary>
    internal bool CanQuiesce => Supports(FormatFeature.QuiescedServices);

    /// <summary>Replaces the protection in a step with a lockout guard.</summary>
    internal string GuardedProtection => Load("access-files")
        + Load("protection").Replace("is_protected", "is_vital", StringComparison.Ordinal) + """
        is_protected() { is_vital "$1" && ! is_access_file "$1"; }
        is_protected_service() { is_vital_service "$1" && [ "${1%d}" != ssh ]; }

        """;

    internal string Observe => Load("files", "units", "observe");

    internal string Sources => Load("files", "sources");

    internal string Check => Journal + Save + Trees + Load("units", "check")
        + (Supports(FormatFeature.GuardedUndoChecks) ? $"allow_access_files() {{\n{GuardedProtection}}}\n" : "");

    /// <summary>Returns whether the release's scripts have the <see cref="FormatFeature"/>.</summary>
    internal bool Supports(int feature) => Level >= feature;

    internal string Load(params IEnumerable<string> names) => string.Concat(names.Select(name => _scripts.GetOrAdd(name, _read)));

    /// <summary>A record omits the scripts that the next one has unchanged. A script that no record has is newer, and loads as empty.</summary>
    private static IEnumerable<HostScriptVersion> ReadRecords()
    {
        var newer = ImmutableDictionary<string, string>.Empty;
        for (var level = FormatLevel.Newest - 1; level >= FormatFeature.AutomaticHostRollback; level--)
        {
            var scripts = newer.SetItems(HostScriptRecord.Read(level));
            yield return new(level, name => scripts.GetValueOrDefault(name, ""));
            newer = scripts;
        }
    }

    private static string ReadCurrent(string name) => name switch
    {
        "protection" => Protection,
        "access-files" => AccessFiles.ShellFunction,
        _ => EmbeddedShellScript.Load($"changes/{name}.sh"),
    };

    private string LoadParts(string[] names, string[] level8) => Load(Supports(FormatFeature.SplitHostScripts) ? names : level8);
}
