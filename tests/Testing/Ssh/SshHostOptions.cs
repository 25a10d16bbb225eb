namespace Cavra.Actors.Testing.Ssh;

/// <summary>Describes how a test SSH host differs from the default configuration.</summary>
/// <param name="Name">The host name.</param>
public sealed record SshHostOptions(string Name)
{
    /// <summary>How long the login shell waits before it runs a command.</summary>
    public TimeSpan ShellDelay { get; init; }

    /// <summary>The banner that the SSH server sends before authentication.</summary>
    public string Banner { get; init; } = "";

    /// <summary>A line that the shell's startup files print to standard output.</summary>
    public string ProfileOutput { get; init; } = "";

    /// <summary>The login shell. <c>/bin/dash</c> is always available; fish and tcsh work only if they are installed.</summary>
    public string Shell { get; init; } = "/bin/bash";

    /// <summary>The content of <c>/etc/sudoers</c>. If empty, the host has no sudo.</summary>
    public string Sudoers { get; init; } = "";

    /// <summary>The content of <c>/etc/doas.conf</c>. If empty, the host has no doas.</summary>
    public string DoasConfig { get; init; } = "";

    /// <summary>The sudo password of the <c>deploy</c> user.</summary>
    public string Password { get; init; } = "";

    /// <summary>Additional lines for <c>sshd_config</c>.</summary>
    public string ExtraSshdConfig { get; init; } = "";

    /// <summary>Whether <c>/tmp</c> and <c>/data</c> are full.</summary>
    public bool HasFullDisks { get; init; }

    /// <summary>Whether the <c>web</c> service runs, as on the web servers of <c>cavra demo hosts</c>.</summary>
    public bool HasWebServer { get; init; }
}

/// <summary>A running SSH host that a test can log in to.</summary>
/// <param name="Name">The host name.</param>
/// <param name="Address">The IP address, which is reachable only from this machine.</param>
/// <param name="HostKey">The host key from the first start, as <c>TYPE BASE64</c>.</param>
/// <param name="Root">The local folder that is the host's <c>/</c>.</param>
public sealed record SshHost(string Name, string Address, string HostKey, string Root)
{
    public int Port { get; init; } = 22;

    /// <summary>The user that can log in with <see cref="SshHostFixture.KeyFile"/>.</summary>
    public string User { get; init; } = "deploy";
}
