using Cavra.Actors.Runbooks.Guards;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.HostChanges;

/// <summary>
/// The shell functions that one release sends to hosts. A login certificate allows only exact texts, so the server signs those of the previous
/// release's workers too. Never change a released version: freeze it like <see cref="Level8"/> before you edit <c>Scripts</c>.
/// </summary>
/// <param name="Services">What <paramref name="Save"/> and <paramref name="Restore"/> need for services.</param>
public sealed record HostScriptVersion(string Inspect, string Journal, string Save, string Services, string Restore)
{
    private static readonly string Protection = $$"""
        protected_reason={{ShellQuoting.QuoteAlways(HostPaths.ProtectedReason)}}
        is_protected() { case $1/ in {{string.Join('|', HostPaths.ProtectedPaths.Select(path => path + "/*"))}}) return 0 ;; esac; return 1; }
        is_protected_service() { case $1 in {{string.Join('|', HostPaths.ProtectedServices)}}) return 0 ;; esac; return 1; }

        """;

    public static HostScriptVersion Current { get; } = new(
        Load("files", "units", "inspect") + Protection,
        Load("files", "journal", "record"),
        Load("items", "save") + Protection,
        Load("units", "services"),
        Load("trees", "conflicts", "tree-conflicts", "keep", "paths", "directories", "permissions", "plan", "activate", "restore"))
    {
        CanQuiesce = true,
        Trees = Load("trees", "tree-items", "patterns") + $"max_items={HostPaths.MaxItems} max_entries={HostPaths.MaxTreeEntries}\n",
    };

    public static HostScriptVersion Level8 { get; } = new(
        LoadLevel8("files", "inspect"), LoadLevel8("files", "journal"), LoadLevel8("save"), LoadLevel8("services"), LoadLevel8("restore"));

    /// <summary>Replaces the protection in a step with a lockout guard.</summary>
    internal static string GuardedProtection { get; } = AccessFiles.ShellFunction
        + Protection.Replace("is_protected", "is_vital", StringComparison.Ordinal) + """
        is_protected() { is_vital "$1" && ! is_access_file "$1"; }
        is_protected_service() { is_vital_service "$1" && [ "${1%d}" != ssh ]; }

        """;

    internal static string Observe { get; } = Load("files", "units", "observe");

    internal static string Sources { get; } = Load("files", "sources");

    internal static string Check { get; } = Current.Journal + Current.Save + Current.Trees + Load("units", "check");

    /// <summary>What saving needs for patterns and directories.</summary>
    internal string Trees { get; private init; } = "";

    /// <summary>Whether the script can stop services before it saves their files.</summary>
    internal bool CanQuiesce { get; private init; }

    private static string Load(params string[] names) => string.Concat(names.Select(name => EmbeddedShellScript.Load($"changes/{name}.sh")));

    private static string LoadLevel8(params string[] names) => string.Concat(names.Select(name => EmbeddedShellScript.Load($"changes-8/{name}")));
}
