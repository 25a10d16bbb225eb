using System.Security.Cryptography;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// What a host runs for a login by certificate. sshd starts the launcher that stands in the certificate, and this one only runs a script whose
/// SHA-256 it knows. So the script is the same text at the worker that sends it and at the API host that signs: what a plan does not have, such as
/// secrets, follows it as data, which is never read as commands. The text is a contract between the two: another one needs another
/// <c>FormatLevel</c>.
/// </summary>
public static class ApprovedScript
{
    /// <summary>Last words of the launcher about a script that it does not know.</summary>
    public const string Refusal = "cavra: this certificate does not allow that script";

    /// <summary>Exit code of the launcher then.</summary>
    public const int RefusalCode = 126;

    // It passes through the account's login shell, whichever that is: one line, no single quote, no backslash, no exclamation mark.
    private const string LauncherText = """
        /bin/sh -c 'read -r n; s=$(dd bs="$n" count=1 iflag=fullblock 2>/dev/null || dd bs=1 count="$n" 2>/dev/null);
         h=$(printf %s "$s" | { sha256sum || shasum -a 256; } 2>/dev/null);
         case " KNOWN " in *" ${h%% *} "*) eval "$s"; exit;; esac; echo "REFUSAL" >&2; exit 126'
        """;

    // A block of data is a line with its length, and so many bytes. Only GNU's and BusyBox' dd read a block whole from a pipe.
    private const string Opening = """
        exec 3<&0
        cavra_take() {
        read -r cavra_size && { dd bs="$cavra_size" count=1 iflag=fullblock || dd bs=1 count="$cavra_size"; } 2>/dev/null
        }
        { {
        LC_ALL=C; export LC_ALL

        """;

    // The shell that does the work gets its input through a pipe, which ends with this one's: so a step is stopped. Nothing else of the rest arrives.
    private const string Closing = """
        while read -r cavra_size; do :; done
        } <&3 3<&- 2>/dev/null & } | exec SHELL 3<&-
        """;

    /// <summary>Returns whether a certificate, as the line of its file, allows a script.</summary>
    public static bool IsAllowedBy(string certificate, string script) =>
        certificate.Split(' ') is [_, var data, ..] && System.Buffers.Text.Base64.IsValid(data)
        && Convert.FromBase64String(data).AsSpan().IndexOf(Encoding.ASCII.GetBytes(ComputeHash(script))) >= 0;

    private static string ComputeHash(string script) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(script)));

    /// <summary>The forced command of a certificate that allows one script.</summary>
    /// <param name="earlier">The script that a worker of the previous release sends for the same command, if it differs.</param>
    public static string Launcher(string script, string? earlier = null) => LauncherText.ReplaceLineEndings("")
        .Replace("KNOWN", earlier is null ? ComputeHash(script) : $"{ComputeHash(script)} {ComputeHash(earlier)}", StringComparison.Ordinal)
        .Replace("REFUSAL", Refusal, StringComparison.Ordinal);

    /// <summary>Starts a shell and gives it a script, with the data in its places.</summary>
    /// <param name="shell">What reads the script.</param>
    /// <param name="script">The script, with the marks of <see cref="ConnectorLaunch"/>.</param>
    /// <param name="hasPassword">Whether the shell's first line is a password.</param>
    /// <param name="files">The step's input files.</param>
    /// <param name="variables">Names of the variables with secret values.</param>
    public static string Of(string shell, string script, bool hasPassword, ImmutableArray<InputFile> files, IEnumerable<string> variables)
    {
        var text = new StringBuilder(Opening);
        if (hasPassword)
            text.Append("{ cavra_take; echo; } | sed -n 1p\n");
        var (before, after) = Parted(script, ConnectorLaunch.SecretsMark);
        var (start, rest) = Parted(before, ConnectorLaunch.FilesMark);
        Print(text, start);
        foreach (var file in files.IsDefault ? [] : files)
            AppendFile(text, file);
        Print(text, rest);
        foreach (var name in variables)
        {
            // With a dot behind the value, as sed may or may not add a line feed to the last line.
            Print(text, $"{name}='");
            text.Append("{ cavra_take; echo .; } | sed \"s/'/'\\\\\\\\''/g\"\n");
            Print(text, $"'\n{name}=${{{name}%??}}\nexport {name}\n");
        }

        // When the input ended too early, the script has no end, and its shell runs nothing of it.
        text.Append("read -r cavra_size && [ \"$cavra_size\" = run ] || exit\n");
        Print(text, after);
        return text.Append(Closing.Replace("SHELL", shell, StringComparison.Ordinal)).ToString();
    }

    private static void AppendFile(StringBuilder text, InputFile file)
    {
        var path = $"\"$cavra_files/{file.Path[(InputFile.Folder.Length + 1)..]}\"";
        Print(text, $"mkdir -p \"$cavra_files/{file.Input}\" && base64 -d >{path} <<'.' || cavra_lack\n");
        text.Append("cavra_take | base64\n");
        Print(text, $".\ncase $(sha256sum <{path} || shasum -a 256 <{path}) in {file.Sha256}*) ;; *) cavra_lack ;; esac\n");
    }

    private static void Print(StringBuilder text, string part)
    {
        if (part.Length > 0)
            text.Append("printf %s ").Append(RemoteScript.Quoted(part)).Append('\n');
    }

    private static (string Before, string After) Parted(string script, string mark) =>
        script.IndexOf(mark, StringComparison.Ordinal) is var at and >= 0 ? (script[..at], script[(at + mark.Length)..]) : (script, "");
}
