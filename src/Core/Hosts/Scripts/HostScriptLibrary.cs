using System.Collections.Concurrent;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts;

/// <summary>Loads the shell functions that run on hosts, without comments and indentation.</summary>
/// <remarks>
/// A login certificate allows only the exact text that the server builds, so a change to any shell code for hosts raises the data format (ADR 31).
/// </remarks>
internal static class HostScriptLibrary
{
    private static readonly string Protection = $$"""
        protected_reason={{ShellQuoting.QuoteAlways(HostPaths.ProtectedReason)}}
        is_protected() { case $1/ in {{string.Join('|', HostPaths.ProtectedPaths.Select(path => path + "/*"))}}) return 0 ;; esac; return 1; }
        is_protected_service() { case $1 in {{string.Join('|', HostPaths.ProtectedServices)}}) return 0 ;; esac; return 1; }

        """;

    private static readonly ConcurrentDictionary<string, string> Scripts = new(StringComparer.Ordinal);

    public static string Inspect => field ??= Load("files", "units", "inspect", "protection");

    public static string Journal => field ??= Load("files", "journal", "record");

    public static string Save => field ??= Load("items", "save", "protection");

    /// <summary>What <see cref="Save"/> and <see cref="Restore"/> need for services.</summary>
    public static string Services => field ??= Load("units", "ssh-socket", "services");

    public static string Restore => field ??= Load(
        "trees", "conflicts", "superseded", "tree-conflicts", "keep", "mounts",
        "paths", "directories", "shared", "links", "permissions", "plan", "activate", "reloads", "restore");

    /// <summary>What saving needs for patterns and directories.</summary>
    public static string Trees =>
        field ??= Load("trees", "tree-items", "patterns") + $"max_items={HostPaths.MaxItems} max_entries={HostPaths.MaxTreeEntries}\n";

    /// <summary>The functions for git working trees that saving and restoring share.</summary>
    public static string Checkouts => Load("checkout-save", "checkout-lists", "checkout-snapshot");

    public static string CheckoutRestore => Load("checkout-restore", "checkout-plan");

    /// <summary>Replaces the protection in a step with a lockout guard.</summary>
    public static string GuardedProtection => Load("access-files")
        + Protection.Replace("is_protected", "is_vital", StringComparison.Ordinal) + """
        is_protected() { is_vital "$1" && ! is_access_file "$1"; }
        is_protected_service() { is_vital_service "$1" && [ "${1%d}" != ssh ]; }

        """;

    public static string Observe => Load("files", "units", "observe");

    public static string Sources => Load("files", "sources");

    public static string Check => Journal + Save + Trees + Load("units", "check") + $"allow_access_files() {{\n{GuardedProtection}}}\n";

    public static string Load(params IEnumerable<string> names) => string.Concat(names.Select(name => Scripts.GetOrAdd(name, Read)));

    private static string Read(string name) => name switch
    {
        "protection" => Protection,
        "access-files" => AccessFiles.ShellFunction,
        _ => ReadResource($"changes/{name}.sh"),
    };

    private static string ReadResource(string name)
    {
        var lines = EmbeddedText.Read(name).Split('\n').Select(line => line.TrimStart());
        return string.Concat(lines.Where(line => line is not ("" or ['#', ..])).Select(line => line + "\n"));
    }
}
