namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>The configuration of a demo host.</summary>
/// <param name="Number">The last octet of the host's IP address, from 2 to 254.</param>
internal sealed record DemoHostOptions(string Name, int Number)
{
    /// <summary>The login shell of the <c>deploy</c> user.</summary>
    internal string Shell { get; init; } = "/bin/bash";

    /// <summary>How long the login shell waits before it runs a command.</summary>
    internal TimeSpan ShellDelay { get; init; }

    /// <summary>The text that the SSH server sends before login. Empty for no banner.</summary>
    internal string Banner { get; init; } = "";

    /// <summary>A line that the shell's startup files print, to simulate a noisy profile. Empty for no output.</summary>
    internal string ProfileOutput { get; init; } = "";

    /// <summary>The contents of <c>/etc/sudoers</c>. If empty, sudo is unavailable.</summary>
    internal string Sudoers { get; init; } = "";

    /// <summary>The contents of <c>/etc/doas.conf</c>. If empty, doas is unavailable.</summary>
    internal string DoasConfig { get; init; } = "";

    /// <summary>The password of the <c>deploy</c> user, used only by sudo. Empty for no password.</summary>
    internal string Password { get; init; } = "";

    /// <summary>Additional lines for <c>sshd_config</c>.</summary>
    internal string ExtraSshdConfig { get; init; } = "";

    /// <summary>Whether the host runs the <c>web</c> service.</summary>
    internal bool HasWebServer { get; init; }

    /// <summary>Directories to mount as small file systems and fill with old logs.</summary>
    internal ImmutableArray<string> FullDisks { get; init; } = [];

    /// <summary>Additional file contents, keyed by absolute path. The <c>deploy</c> user owns these files and their directories.</summary>
    internal ImmutableSortedDictionary<string, string> Files { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}

/// <summary>The connection details of a running demo host.</summary>
/// <param name="HostKey">The public host key, as <c>TYPE BASE64</c>.</param>
/// <param name="KeyFile">The path of the private key for <see cref="User"/>.</param>
internal sealed record RunningDemoHost(string Name, string Address, string HostKey, string KeyFile)
{
    /// <summary>The user that can log in over SSH.</summary>
    internal const string User = "deploy";

    internal const int SshPort = 22;
}
