using System.Security.Cryptography;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the script that a host runs for an SSH certificate login. sshd starts the launcher embedded in the certificate, which runs a
/// script only if its SHA-256 hash matches. The worker that sends the script and the API server that signs the certificate must therefore
/// build identical text.
/// </summary>
/// <remarks>
/// Values that are not in the plan, such as secrets, follow the script as data and are never parsed as commands. Changing the script text
/// requires a new <c>FormatLevel</c>.
/// </remarks>
public static class CertificateScriptBuilder
{
    /// <summary>The message that the launcher prints when a script's hash does not match.</summary>
    public const string RejectionMessage = "cavra: this certificate does not allow that script";

    /// <summary>The launcher's exit code when a script's hash does not match.</summary>
    public const int RejectionExitCode = 126;

    // This text passes through the user's login shell, which can be any shell. Keep it to one line, without embedded single quotes,
    // backslashes or exclamation marks.
    private const string LauncherTemplate = """
        /bin/sh -c 'read -r n; s=$(dd bs="$n" count=1 iflag=fullblock 2>/dev/null || dd bs=1 count="$n" 2>/dev/null);
         h=$(printf %s "$s" | { sha256sum || shasum -a 256; } 2>/dev/null);
         case " KNOWN " in PATTERN) eval "$s"; exit;; esac; echo "REFUSAL" >&2; exit 126'
        """;

    // Each data block is a line with its length, followed by that many bytes. Only GNU and BusyBox `dd` can read a full block from a pipe,
    // so fall back to reading single bytes.
    private const string ScriptHeader = """
        exec 3<&0
        cavra_take() {
        read -r cavra_size && { dd bs="$cavra_size" count=1 iflag=fullblock || dd bs=1 count="$cavra_size"; } 2>/dev/null
        }
        { {
        LC_ALL=C; export LC_ALL

        """;

    // The inner shell reads from a pipe that closes when this script's input ends, which is how a step is stopped.
    private const string ScriptFooter = """
        } <&3 3<&- 2>/dev/null & } | exec SHELL 3<&-
        """;

    /// <summary>Builds the forced command for a certificate that allows one script.</summary>
    /// <param name="allowsAnyScript">
    /// Whether the launcher also runs other scripts. It is still needed, because a shell cannot tell the script from the data after it. It also
    /// still names the hash, because a worker that does not find its script's hash may send a simpler script.
    /// </param>
    public static string BuildForcedCommand(string script, bool allowsAnyScript = false) => LauncherTemplate.ReplaceLineEndings("")
        .Replace("KNOWN", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(script))), StringComparison.Ordinal)
        .Replace("PATTERN", allowsAnyScript ? "*" : "*\" ${h%% *} \"*", StringComparison.Ordinal)
        .Replace("REFUSAL", RejectionMessage, StringComparison.Ordinal);

    /// <summary>Builds a wrapper that starts a shell and feeds it the script, inserting the secrets at their marker.</summary>
    /// <param name="shell">The command that starts the shell.</param>
    /// <param name="script">The script, including the marker defined in <see cref="RemoteScriptBuilder"/>.</param>
    /// <param name="hasPassword">Whether the first line of the shell's input is a password.</param>
    /// <param name="variables">The names of the variables that hold secrets.</param>
    /// <param name="forwardsInput">Whether the script gets the remaining input. It always exits before its shell could run that.</param>
    public static string BuildScript(string shell, string script, bool hasPassword, IEnumerable<string> variables, bool forwardsInput = false)
    {
        var text = new StringBuilder(ScriptHeader);
        if (hasPassword)
            text.Append("{ cavra_take; echo; } | sed -n 1p\n");
        var (before, after) = SplitAtMarker(script, RemoteScriptBuilder.SecretsMarker);
        AppendPrintCommand(text, before);
        foreach (var name in variables)
        {
            // Append a dot to the value and strip it later, because `sed` may or may not add a line feed to the last line.
            AppendPrintCommand(text, $"{name}='");
            text.Append("{ cavra_take; echo .; } | sed \"s/'/'\\\\\\\\''/g\"\n");
            AppendPrintCommand(text, $"'\n{name}=${{{name}%??}}\nexport {name}\n");
        }

        // If the input was truncated, exit before sending the end of the script, so that the shell runs none of it.
        text.Append("read -r cavra_size && [ \"$cavra_size\" = run ] || exit\n");
        AppendPrintCommand(text, after);
        text.Append(forwardsInput ? "cat\n" : "while read -r cavra_size; do :; done\n");
        return text.Append(ScriptFooter.Replace("SHELL", shell, StringComparison.Ordinal)).ToString();
    }

    private static void AppendPrintCommand(StringBuilder text, string part)
    {
        if (part.Length > 0)
            text.Append("printf %s ").Append(RemoteScriptBuilder.QuoteForShell(part)).Append('\n');
    }

    private static (string Before, string After) SplitAtMarker(string script, string marker) =>
        script.IndexOf(marker, StringComparison.Ordinal) is var index and >= 0 ? (script[..index], script[(index + marker.Length)..]) : (script, "");
}
