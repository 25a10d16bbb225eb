namespace Cavra.Actors.Importers.Inventories;

/// <summary>The local files with which ssh logs in to a host. Their paths can contain <c>~</c> and tokens such as <c>%h</c>.</summary>
/// <param name="HostKeyAlias">The name under which the host's keys are listed instead of its address, or null.</param>
public sealed record SshLoginFiles(string? IdentityFile, string[] KnownHostsFiles, string? HostKeyAlias)
{
    public static SshLoginFiles Default { get; } = new(null, ["~/.ssh/known_hosts", "/etc/ssh/ssh_known_hosts"], null);
}

/// <summary>Reads the parts of an SSH configuration that only its own machine can resolve.</summary>
/// <param name="text">A configuration that has been imported without problems.</param>
public sealed class SshConfigLogins(string text)
{
    /// <summary>The comments around the text of an included file, which replaces its <c>Include</c> line.</summary>
    public const string IncludeStart = "# cavra: included file", IncludeEnd = "# cavra: end of included file";

    private readonly SshConfigDocument _document = Parse(text);

    /// <summary>Splits a line into its keyword in lowercase and its arguments. A malformed line has no arguments.</summary>
    public static (string Keyword, IReadOnlyList<string> Arguments) ReadLine(string line)
    {
        var parts = line.Trim().Split([' ', '\t', '='], 2);
        var value = parts.ElementAtOrDefault(1)?.TrimStart(' ', '\t', '=') ?? "";
        return (parts[0].ToLowerInvariant(), HostFileLineTokenizer.Tokenize(value, ShellDialect.Ssh) ?? []);
    }

    public SshLoginFiles GetFiles(string host)
    {
        var name = _document.HostNames.ContainsKey(host)
            ? host
            : _document.HostNames.Keys.FirstOrDefault(other => other.Equals(host, StringComparison.OrdinalIgnoreCase), host);
        var options = _document.GetHostOptions(name);
        var knownHosts = options.GetValueOrDefault("userknownhostsfile")?.Split('\n') ?? SshLoginFiles.Default.KnownHostsFiles;
        return new(options.GetValueOrDefault("identityfile"), knownHosts, options.GetValueOrDefault("hostkeyalias"));
    }

    private static SshConfigDocument Parse(string text)
    {
        try
        {
            return SshConfigDocument.Parse(text);
        }
        catch (HostFileException)
        {
            // The server has read it as another format.
            return new();
        }
    }
}
