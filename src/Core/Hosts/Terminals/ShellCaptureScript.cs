using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>
/// Makes a script print a snapshot of its variables before it starts and when it ends. The worker removes the snapshots from standard
/// output before anything is shown or stored.
/// </summary>
/// <remarks>
/// A snapshot is a list of NUL-terminated fields between two markers. Each variable has its name, its <c>declare</c> flags, its number of
/// elements, their indexes and their values. SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.
/// </remarks>
public static partial class ShellCaptureScript
{
    // The function runs in a subshell, so it cannot change the script's state. It prints nothing if the descriptor now refers to a file.
    private const string Template = """
        exec @FD@>&1; cavra_save() ( set +aeuvx; [ -f /dev/fd/@FD@ ] && exit; exec >&@FD@; cavra_put() { command printf '%s\000' "$@"; };
         cavra_put '' @NONCE@-state '(umask)' -- 1 0 "$(umask)"; { @NAMES@; } | while IFS= command read -r cavra_name; do
         cavra_name=${cavra_name%%=*}; case $cavra_name in ''|[0-9]*|*[!A-Za-z0-9_]*|cavra_*) continue;; esac; @VARIABLE@; done;
         cavra_put @NONCE@-done ); cavra_save 2>/dev/null || :; trap '{ cavra_save || :; } 2>/dev/null' EXIT
        """;

    private const string BashVariable = """
        cavra_kind=$(declare -p "$cavra_name"); cavra_kind=${cavra_kind#declare }; cavra_kind=${cavra_kind%% *};
         case $cavra_kind in ''|*[An]*) cavra_put "$cavra_name" "$cavra_kind" 0;;
         *) eval "cavra_put $cavra_name $cavra_kind \"\${#$cavra_name[@]}\" \"\${!$cavra_name[@]}\" \"\${$cavra_name[@]}\"";; esac
        """;

    // The output of `export -p` is ambiguous for values with line breaks, so look for a unique value instead. That fails if it is read-only.
    private const string PosixVariable = """
        case $(eval "$cavra_name=@NONCE@"; echo .; export -p) in *@NONCE@*) cavra_kind=-x;; .*) cavra_kind=--;;
         *) case $(export -p) in *"export $cavra_name="*) cavra_kind=-x;; *) cavra_kind=--;; esac;; esac;
         if eval "[ \"\${$cavra_name+set}\" ]"; then eval "cavra_put $cavra_name $cavra_kind 1 0 \"\$$cavra_name\"";
         else cavra_put "$cavra_name" "$cavra_kind" 0; fi
        """;

    // A script's own EXIT trap replaces the one above.
    private const string Epilogue = "\n\n{ cavra_exit=$?; cavra_save || :; } 2>/dev/null; exit \"$cavra_exit\"\n";

    /// <summary>The placeholder for the nonce in a script that is built before its call.</summary>
    private const string PendingNonce = "_pending_nonce_";

    /// <summary>Returns the bytes that start a snapshot.</summary>
    public static byte[] GetBeginMarker(string nonce) => Encoding.ASCII.GetBytes($"\0cavra{nonce}-state\0");

    /// <summary>Returns the bytes that end a snapshot.</summary>
    public static byte[] GetEndMarker(string nonce) => Encoding.ASCII.GetBytes($"cavra{nonce}-done\0");

    /// <summary>Returns the script with snapshots of the given names added. <see cref="ShellVariable.Any"/> selects all variables.</summary>
    public static StepCommand AddSnapshots(StepCommand command, ImmutableArray<string> names, string nonce)
    {
        if (names.IsDefaultOrEmpty || !command.Shell)
            return command;
        if (command.Argv[0].Contains(PendingNonce, StringComparison.Ordinal))
            return command with { Argv = [command.Argv[0].Replace(PendingNonce, nonce, StringComparison.Ordinal)] };

        var (script, savesAll) = (command.Argv[0], names.Contains(ShellVariable.Any));
        var listed = names.Where(name => name != ShellVariable.Umask && ShellVariableRules.CanCarry(name));
        var listNames = $"command printf '%s\\n' {string.Join(' ', listed)}" + (savesAll ? "; " + SelectCode(command, "compgen -v", "set") : "");
        var used = DescriptorRegex().Matches(script).Select(m => m.Groups["number"].Value[0]).ToHashSet();
        var prologue = Template.Replace("@VARIABLE@", SelectCode(command, BashVariable, PosixVariable), StringComparison.Ordinal)
            .ReplaceLineEndings("")
            .Replace("@FD@", "8765".FirstOrDefault(number => !used.Contains(number), '8').ToString(), StringComparison.Ordinal)
            .Replace("@NONCE@", "cavra" + nonce, StringComparison.Ordinal).Replace("@NAMES@", listNames, StringComparison.Ordinal);
        var mayReplaceTrap = savesAll || script.Contains("trap", StringComparison.Ordinal);
        return ShellRestoreScript.InsertAfterShebang(mayReplaceTrap ? script + Epilogue : script, prologue + "\n");
    }

    /// <summary>Adds the snapshots to a script that a launcher runs in a separate shell. <see cref="AddSnapshots"/> then completes them.</summary>
    internal static string AddNestedSnapshots(string script, ImmutableArray<string> names) =>
        AddSnapshots(new() { Argv = [AdHocScript.Header + script], Shell = true }, names, PendingNonce).Argv[0][AdHocScript.Header.Length..];

    /// <summary>A script with the default shell learns only on its host whether it runs in bash.</summary>
    private static string SelectCode(StepCommand command, string bash, string posix)
    {
        if (AdHocScript.HasHeader(command))
            return $"if [ -n \"${{BASH_VERSION-}}\" ]; then {bash}; else {posix}; fi";
        return ShellRestoreScript.IsBashScript(command) ? bash : posix;
    }

    [GeneratedRegex(@"(?<number>[0-9])[<>]|[<>]&(?<number>[0-9])", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DescriptorRegex();
}
